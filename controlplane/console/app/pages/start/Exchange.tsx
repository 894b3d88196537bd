import { type ReactNode, useState } from "react";
import type { Client } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { Payload } from "../../parts/payload/Payload";
import { commandTopic } from "../../parts/policy/firstDevice";
import { ButtonLink } from "../../ui/Button";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { Time } from "../../ui/Time";
import { formerTopics } from "./device";
import type { Message } from "./progress";
import { StatusLine } from "./Step";

interface Props {
  name: string;
  client: Client | undefined;
  message: Message | undefined;
  hasConnected: boolean;
}

/** The device's first message, and the one back. */
export function Exchange({ name, client, message, hasConnected }: Props): ReactNode {
  if (!useHasScope("messages:read")) return <Notice>Viewing messages requires the messages:read scope.</Notice>;
  if (!hasConnected) return <p className="text-muted">See your device's first message and send a reply.</p>;
  if (!message) return <StatusLine state="waiting">Waiting for the first message.</StatusLine>;
  const former = formerTopics(name);
  return (
    <div className="mt-1 grid gap-3 md:grid-cols-2">
      <Card className="flex flex-col gap-3">
        <div>
          <h3 className="font-medium">
            Received <Time at={message.at} />
          </h3>
          <p className="text-muted">
            <Mono text={message.topic} wraps />
          </p>
        </div>
        <Payload bytes={message.bytes} size={message.size} />
      </Card>
      <Card className="flex flex-col gap-3">
        <Reply client={client} topic={message.topic === former.hello ? former.commands : commandTopic(name)} />
      </Card>
    </div>
  );
}

function Reply({ topic, client }: { topic: string; client?: Client }): ReactNode {
  const tenant = useTenant().id;
  const [payload, setPayload] = useState("Hello from the console");
  const [outcome, setOutcome] = useState<string>();
  return (
    <>
      <Form
        send={(api) => api.publishMessage(tenant, { topic, payload })}
        onDone={({ data }) => setOutcome(data.outcome)}
        submit="Send reply"
        needs="messages:write"
      >
        <TextField
          label="Your message"
          hint={
            <>
              Publishes to <Mono text={topic} wraps />.
            </>
          }
          pointer="/payload"
          isMono
          value={payload}
          onChange={setPayload}
        />
      </Form>
      {outcome && <Outcome {...{ outcome, topic, client }} />}
    </>
  );
}

function Outcome({ outcome, topic, client }: { outcome: string; topic: string; client?: Client }): ReactNode {
  const tenant = useTenant().slug;
  if (outcome === "no_receivers") {
    const search = { client_id: client?.client_id, topic };
    const why = client && (
      <ButtonLink isSmall link={{ to: "/tenants/$tenant/explain", params: { tenant }, search }}>
        Find out why
      </ButtonLink>
    );
    return (
      <Notice tone="warn" action={why}>
        This topic has no subscribers. Start the device and try again.
      </Notice>
    );
  }
  if (client?.online === false && client.queued_messages > 0) {
    return <Notice>The device is offline. The message is queued until it reconnects.</Notice>;
  }
  return <Notice tone="good">Message sent. Check your device's output.</Notice>;
}
