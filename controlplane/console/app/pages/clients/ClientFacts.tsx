import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Client, ClientPresence } from "tessera-sdk";
import { formatCount, formatNumber } from "../../format/numbers";
import { sentence } from "../../format/text";
import { formatDuration } from "../../format/time";
import { disconnectCause, NEVER_EXPIRES } from "../../parts/events/sentences";
import { RefusalMend } from "../../parts/refusal/RefusalMend";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts, None } from "../../ui/Facts";
import { Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";
import { useTenantLink } from "./links";
import { OnlineStatus } from "./lists";
import { useCredentialName, useLastRefusal, usePresence } from "./reads";

/** What the nodes and the event log know of a client, and why it was last refused. */
export function ClientFacts({ clientId, client }: { clientId: string; client: Client | null }): ReactNode {
  const read = usePresence(clientId);
  const presence = read.data ?? null;
  if (!client && read.isLoading) return <Skeleton className="h-40" />;
  return (
    <>
      {client || presence ? (
        <KnownFacts client={client} presence={presence} />
      ) : (
        <Notice title="This client is not connected, and has no stored session">
          {read.isSuccess ? "The event log knows no connection of it." : "When it was last seen is not known."} Check
          the identifier: case matters, and it need not be the user name.
        </Notice>
      )}
      {!client?.online && <LastRefusal clientId={clientId} after={client?.since ?? presence?.since} />}
    </>
  );
}

function KnownFacts({ client, presence }: { client: Client | null; presence: ClientPresence | null }): ReactNode {
  const isOnline = client?.online ?? false;
  // The log is a moment behind the nodes, so it may still take the client for online.
  const departure = isOnline || presence?.online ? null : presence;
  const username = client?.username ?? presence?.username;
  const address = client?.address ?? presence?.address;
  return (
    <Card className="grid items-start gap-x-8 gap-y-2.5 md:grid-cols-2">
      <Facts>
        <Fact name="State">
          <OnlineStatus isOnline={isOnline} />
        </Fact>
        <Fact name={isOnline ? "Connected" : "Last seen"}>
          <Time at={client?.since ?? departure?.since} none="Not known" />
          {departure?.cause && <p className="text-muted">{sentence(disconnectCause(departure.cause))}</p>}
        </Fact>
        <Fact name="User name">{username ? <Username username={username} /> : <None>Not known</None>}</Fact>
        <Fact name={isOnline ? "Address" : "Last address"}>
          {address ? <Copyable text={address} /> : <None>Not known</None>}
        </Fact>
        {client?.protocol && <Fact name="Protocol">MQTT {client.protocol}</Fact>}
      </Facts>
      <Facts>
        <Fact name="Session">{client ? <Session client={client} /> : <None>None is stored</None>}</Fact>
        <Fact name="Subscriptions">{formatNumber(client?.subscriptions ?? 0)}</Fact>
        <Fact name="Queue">{formatCount(client?.queued_messages ?? 0, "message")}</Fact>
        {client?.node && (
          <Fact name="Node">
            <Copyable text={client.node} />
          </Fact>
        )}
      </Facts>
    </Card>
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
        Stored, and expires <Time at={expires_at} />
      </>
    );
  }
  if (seconds === 0) return "Ends with the connection";
  return seconds === NEVER_EXPIRES ? "Stored, and never expires" : `Stored for ${formatDuration(seconds)} when offline`;
}

/** A refusal from before the client was last seen explains nothing. */
function LastRefusal({ clientId, after }: { clientId: string; after: string | undefined }): ReactNode {
  const { data: attempt } = useLastRefusal(clientId);
  if (!attempt || (after !== undefined && Date.parse(attempt.last_at) < Date.parse(after))) return null;
  const title = (
    <>
      A connection with this identifier was refused <Time at={attempt.last_at} />
    </>
  );
  return (
    <Notice tone="warn" title={title} action={<RefusalMend attempt={attempt} />}>
      <Prose text={sentence(attempt.explanation)} />
    </Notice>
  );
}
