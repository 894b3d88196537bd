import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Client, ClientActivity, ClientDisconnect, ClientPresence } from "tessera-sdk";
import { formatCount, formatNumber } from "../../format/numbers";
import { sentence } from "../../format/text";
import { formatDuration } from "../../format/time";
import { disconnectCause, NEVER_EXPIRES } from "../../parts/events/sentences";
import { RefusalMend } from "../../parts/refusal/RefusalMend";
import { Copyable } from "../../ui/Copy";
import { Details } from "../../ui/Details";
import { Fact, Facts, None } from "../../ui/Facts";
import { Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";
import { useTenantLink } from "./links";
import { OnlineStatus } from "./lists";
import { NodeDetails } from "./NodeDetails";
import { useCredentialName, useLastRefusal, usePresence } from "./reads";
import { Will } from "./Will";

interface Props {
  clientId: string;
  client: Client | null;
  activity: ClientActivity | undefined;
}

/** What the nodes and the event log know of a client, and why it was last refused. */
export function ClientFacts({ clientId, client, activity }: Props): ReactNode {
  const read = usePresence(clientId);
  const presence = read.data ?? null;
  const disconnect = activity?.last_disconnect;
  if (!client && read.isLoading) return <Skeleton className="h-40" />;
  return (
    <>
      {client || presence || disconnect ? (
        <Card className="grid items-start gap-x-8 gap-y-2.5 md:grid-cols-2">
          <ConnectionFacts {...{ client, presence, activity }} />
          <SessionFacts {...{ clientId, client, activity }} />
          {client?.node && <NodeDetails node={client.node} />}
        </Card>
      ) : (
        <Notice title="This client is not connected and has no persistent session">
          Check the client ID. It is case-sensitive and can differ from the username.
        </Notice>
      )}
      {!client?.online && (
        <LastRefusal clientId={clientId} after={client?.since ?? disconnect?.at ?? presence?.since} />
      )}
    </>
  );
}

function ConnectionFacts({
  client,
  presence,
  activity,
}: Omit<Props, "clientId"> & { presence: ClientPresence | null }): ReactNode {
  const isOnline = client?.online ?? false;
  // The log is a moment behind the nodes, so it may still take the client for online.
  const departure = isOnline || presence?.online ? null : presence;
  const logged = departure?.cause ? { at: departure.since, cause: departure.cause, detail: "" } : undefined;
  const disconnect = activity?.last_disconnect ?? logged;
  const username = client?.username ?? presence?.username;
  const address = client?.address ?? presence?.address;
  return (
    <Facts>
      <Fact name="Status">
        <OnlineStatus isOnline={isOnline} />
      </Fact>
      <Fact name={isOnline ? "Connected" : "Last seen"}>
        <Time at={client?.since ?? (isOnline ? undefined : disconnect?.at)} none="Unknown" />
      </Fact>
      <Fact name="Last disconnect">{disconnect ? <Disconnect {...disconnect} /> : <None>None recorded</None>}</Fact>
      <Fact name="Username">{username ? <Username username={username} /> : <None>Unknown</None>}</Fact>
      {address && (
        <Fact name={isOnline ? "IP address" : "Last IP address"}>
          <Copyable text={address} />
        </Fact>
      )}
      {client?.protocol && <Fact name="Protocol">MQTT {client.protocol}</Fact>}
    </Facts>
  );
}

function SessionFacts({ clientId, client, activity }: Props): ReactNode {
  const keepAlive = (activity?.connection ?? activity?.last_disconnect?.connection)?.keep_alive_seconds;
  return (
    <Facts>
      <Fact name="Session">{client ? <Session client={client} /> : <None>No persistent session</None>}</Fact>
      <Fact name="Subscriptions">{formatNumber(client?.subscriptions ?? 0)}</Fact>
      <Fact name="Queue">{formatCount(client?.queued_messages ?? 0, "message")}</Fact>
      {keepAlive !== undefined && <Fact name="Keep-alive">{keepAlive ? formatCount(keepAlive, "second") : "Off"}</Fact>}
      {activity?.connection && (
        <Fact name="Last will">{activity.will && <Will clientId={clientId} will={activity.will} />}</Fact>
      )}
    </Facts>
  );
}

/** The causes whose detail says which rule was broken. */
const CAUSES_WITH_DETAIL = ["protocol_error", "limit_reached", "policy_denied"];

function Disconnect({ at, cause, detail }: ClientDisconnect): ReactNode {
  return (
    <>
      <p>{sentence(disconnectCause(cause))}</p>
      <p className="text-muted">{at && <Time at={at} />}</p>
      {detail && CAUSES_WITH_DETAIL.includes(cause) && (
        <Details summary="Details">
          <p>
            <Prose text={sentence(detail)} />
          </p>
        </Details>
      )}
    </>
  );
}

function Username({ username }: { username: string }): ReactNode {
  const linkTo = useTenantLink();
  const credential = useCredentialName(username);
  if (credential === undefined) return <Mono text={username} wraps />;
  return (
    <Link {...linkTo("credentials", { credential })} className="link">
      <Mono text={username} wraps />
    </Link>
  );
}

function Session({ client: { session_expiry_seconds: seconds, expires_at } }: { client: Client }): ReactNode {
  if (expires_at) {
    return (
      <>
        Persistent, expires <Time at={expires_at} />
      </>
    );
  }
  if (seconds === 0) return "Ends on disconnect";
  return seconds === NEVER_EXPIRES
    ? "Persistent, never expires"
    : `Persistent, expires ${formatDuration(seconds)} after disconnect`;
}

/** A refusal from before the client was last seen explains nothing. */
function LastRefusal({ clientId, after }: { clientId: string; after: string | undefined }): ReactNode {
  const { data: attempt } = useLastRefusal(clientId);
  if (!attempt || (after !== undefined && Date.parse(attempt.last_at) < Date.parse(after))) return null;
  const title = (
    <>
      A connection with this client ID was refused <Time at={attempt.last_at} />
    </>
  );
  return (
    <Notice tone="warn" title={title} action={<RefusalMend attempt={attempt} />}>
      <Prose text={sentence(attempt.explanation)} />
    </Notice>
  );
}
