import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Client, ConnectAttempt, Credential, CredentialWithSecret } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { needsNewSecret } from "../../parts/refusal/mends";
import { RefusalMend } from "../../parts/refusal/RefusalMend";
import { Mono } from "../../ui/Mono";
import { NodesMissing } from "../../ui/NodesMissing";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";
import { NewSecretButton } from "./NewSecretButton";
import { StatusLine } from "./Step";

interface Props {
  name: string;
  client: Client | undefined;
  hasConnected: boolean;
  nodesMissing: number;
  /** The browser plays the device, which would end if the user followed a link. */
  isPlayed: boolean;
}

/** Whether the device is connected. */
export function Connection({ name, client, hasConnected, nodesMissing, isPlayed }: Props): ReactNode {
  const tenant = useTenant().slug;
  const device = <Mono text={name} wraps />;
  const link = client && !isPlayed && (
    <Link to="/tenants/$tenant/client" params={{ tenant }} search={{ id: client.client_id }} className="link">
      View client
    </Link>
  );
  if (client?.online) {
    return (
      <StatusLine state="good">
        {device} is connected from {client.address}, with MQTT {client.protocol}. {link}
      </StatusLine>
    );
  }
  return (
    <>
      {hasConnected ? (
        <StatusLine state="idle">
          {device} connected earlier, but is offline now. {link}
        </StatusLine>
      ) : (
        <StatusLine state="waiting">Waiting for {device} to connect. Run the code above.</StatusLine>
      )}
      <NodesMissing count={nodesMissing} consequence="the device may already be connected" />
    </>
  );
}

interface RefusalProps {
  attempt: ConnectAttempt;
  credential: Credential;
  onSecret: (credential: CredentialWithSecret) => void;
}

export function Refusal({ attempt, credential, onSecret }: RefusalProps): ReactNode {
  const name = credential.username;
  const isOwn = attempt.username === name;
  const title = (
    <>
      {isOwn ? <Mono text={name} wraps /> : "A device"} was refused <Time at={attempt.last_at} />
    </>
  );
  const mend =
    isOwn && needsNewSecret(attempt) ? (
      <NewSecretButton {...{ credential, onSecret }} />
    ) : (
      <RefusalMend attempt={attempt} />
    );
  return (
    <Notice tone="bad" title={title} action={mend}>
      <Prose text={attempt.explanation} />
    </Notice>
  );
}
