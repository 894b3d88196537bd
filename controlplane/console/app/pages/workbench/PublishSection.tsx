import { type ReactNode, useState } from "react";
import { useStore } from "../../api/store";
import { formatNumber } from "../../format/numbers";
import { formatTimeOfDay } from "../../format/time";
import { BytesField } from "../../parts/message/BytesField";
import { draftOf, messageOf } from "../../parts/message/draft";
import type { Message } from "../../parts/message/message";
import { PropertyFields } from "../../parts/message/PropertyFields";
import { QosSelect } from "../../parts/message/QosSelect";
import { Payload } from "../../parts/payload/Payload";
import { Button } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox, TextField } from "../../ui/fields";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { Segments } from "../../ui/Segments";
import { randomHex } from "./logins";
import type { Outcome } from "./packets";
import type { Workbench } from "./workbench";

const KINDS = [
  { value: "message", label: "Message" },
  { value: "request", label: "Request" },
] as const;

const OUTCOMES: Record<Outcome, { tone: "info" | "good" | "warn"; text: string }> = {
  sent: { tone: "info", text: "QoS 0 messages are not acknowledged." },
  accepted: { tone: "good", text: "The broker accepted it." },
  "no subscribers": { tone: "warn", text: "The broker accepted it, but the topic has no subscribers." },
};

export function PublishSection({ workbench, initial }: { workbench: Workbench; initial: Partial<Message> }): ReactNode {
  const [draft, bind] = useDraft(draftOf(initial));
  const [kind, setKind] = useState<"message" | "request">("message");
  const [responseTopic, setResponseTopic] = useState(() => draft.response_topic || `responses/${randomHex()}`);
  const isOpen = useStore(workbench.connection.state).kind === "open";
  const isRequest = kind === "request";
  const send = (): Promise<void> =>
    isRequest
      ? workbench.request(messageOf({ ...draft, response_topic: responseTopic }))
      : workbench.publish(messageOf(draft));
  return (
    <Section
      title="Publish"
      actions={<Segments label="Publish mode" choices={KINDS} value={kind} onChange={setKind} />}
    >
      <Form
        submit={isRequest ? "Send request" : "Publish"}
        variant={isOpen ? "primary" : "secondary"}
        isForBrowser
        changesNothing
        send={send}
      >
        <TextField label="Topic" isMono {...bind("topic")} />
        {isRequest && (
          <TextField
            label="Response topic"
            pointer="/response_topic"
            hint="The web client subscribes to this topic. The device's policy must allow publishing to it."
            isMono
            value={responseTopic}
            onChange={setResponseTopic}
          />
        )}
        <BytesField label="Payload" rows={3} {...bind("payload")} />
        <div className="flex items-center gap-4">
          <QosSelect value={draft.qos} onChange={bind("qos").onChange} />
          <Checkbox label="Retain" {...bind("retain")} />
        </div>
        {draft.retain && draft.payload.text === "" && (
          <Notice tone="warn">An empty payload removes the topic's retained message.</Notice>
        )}
        <PropertyFields draft={draft} bind={bind} omitsResponseTopic={isRequest} />
      </Form>
      <LastResult workbench={workbench} />
    </Section>
  );
}

function LastResult({ workbench }: { workbench: Workbench }): ReactNode {
  const result = useStore(workbench.result);
  if (!result) return null;
  if (result.kind === "published") {
    const { tone, text } = OUTCOMES[result.outcome];
    return (
      <Notice tone={tone}>
        Sent at {formatTimeOfDay(result.at)}. {text}
      </Notice>
    );
  }
  if (result.kind === "waiting") {
    const stop = (
      <Button isSmall onClick={() => workbench.result.set(undefined)}>
        Stop waiting
      </Button>
    );
    return <Notice action={stop}>Waiting for a response.</Notice>;
  }
  return (
    <section aria-label="Response" className="flex flex-col gap-3">
      <Notice tone="good">Response received in {formatNumber(Math.ceil(result.afterMs))}&nbsp;ms.</Notice>
      <Payload bytes={result.response.payload} contentType={result.response.properties.contentType} />
    </section>
  );
}
