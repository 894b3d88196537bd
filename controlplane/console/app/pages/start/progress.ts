import { useEffect, useState } from "react";
import type { Client, ConnectAttempt, Credential, DropCount, StoredMessage, Tessera, TraceRecord } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { useIsPaused } from "../../api/pause";
import { type Read, useRead } from "../../api/read";
import { useStream } from "../../api/stream";
import { useDrops } from "../../parts/drops/reads";
import { bytesOf } from "../../parts/payload/bytes";
import { helloTopic } from "../../parts/policy/firstDevice";
import { chooseClient, currentRefusal, formerTopics } from "./device";

const REFRESH_MS = 1_500;
const TRACE_PAUSE_MS = 5_000;

/** The clocks of a node and of the database may differ by so much. */
const CLOCK_TOLERANCE_MS = 2_000;

export interface Message {
  topic: string;
  bytes: Uint8Array;
  size: number;
  at: string;
}

/** How far a device has come. */
export interface Progress {
  client: Client | undefined;
  refusal: ConnectAttempt | undefined;
  hello: Message | undefined;
  nodesMissing: number;
}

export function useProgress(credential: Credential): Read<Progress> {
  const tenant = useTenant().id;
  const readsMessages = useHasScope("messages:read");
  const read = async (api: Tessera, signal: AbortSignal): Promise<Progress> => {
    const [{ client, nodesMissing }, hello, attempts] = await Promise.all([
      findClient(api, tenant, credential.username, signal),
      readsMessages ? findHello(api, tenant, credential, signal) : undefined,
      api.listConnectAttempts(tenant, { signal }).page(),
    ]);
    const seenAt = [client?.since, hello?.at].filter((moment) => moment != null);
    const refusal = client?.online ? undefined : currentRefusal(attempts.data, credential, seenAt);
    return { client, refusal, hello, nodesMissing };
  };
  const key = ["deviceProgress", tenant, credential.id, credential.updated_at];
  return useRead(key, read, { refreshMs: REFRESH_MS, keepsFormer: true });
}

/** The device's publishes that were denied since its credential last changed, and since its last greeting. */
export function useDenials({ username, updated_at }: Credential, client?: Client, hello?: Message): DropCount[] {
  const since = Math.max(Date.parse(updated_at), hello ? Date.parse(hello.at) : 0);
  const isOwn = ({ client_id, topic }: DropCount): boolean =>
    client_id === (client?.client_id ?? username) || topic === helloTopic(username);
  const drops = useDrops("client").data?.drops ?? [];
  return drops.filter((drop) => drop.kind === "publish" && isOwn(drop) && Date.parse(drop.last_at) >= since);
}

async function findClient(
  api: Tessera,
  tenant: string,
  username: string,
  signal: AbortSignal,
): Promise<Pick<Progress, "client" | "nodesMissing">> {
  let page = await api.listClients(tenant, { username, signal }).page();
  // One page covers only a part of a large tenant. The page's own code is found by its client identifier.
  if (page.data.length === 0 && page.next_cursor) {
    page = await api.listClients(tenant, { username, prefix: username, signal }).page();
  }
  return { client: chooseClient(page.data, username), nodesMissing: page.nodes_missing };
}

/** The device retains its greeting. So it is found, whether it was sent just now or while the page was closed. */
async function findHello(
  api: Tessera,
  tenant: string,
  { username, created_at }: Credential,
  signal: AbortSignal,
): Promise<Message | undefined> {
  const retainedAt = async (filter: string): Promise<StoredMessage | undefined> =>
    (await api.listRetainedMessages(tenant, { filter, signal }).page()).data[0];
  const stored = (await retainedAt(helloTopic(username))) ?? (await retainedAt(formerTopics(username).hello));
  // An older one is from a deleted credential with the same name.
  if (!stored || Date.parse(stored.stored_at) < Date.parse(created_at) - CLOCK_TOLERANCE_MS) return undefined;
  return { topic: stored.topic, bytes: bytesOf(stored), size: stored.size, at: stored.stored_at };
}

/**
 * The next message of a client, on any topic, for a device that does not run the page's code. A tenant has only two
 * traces, so give `clientId` only while that client is connected and nothing else is known of it.
 */
export function useTracedMessage(clientId: string | undefined): Message | undefined {
  const tenant = useTenant().id;
  const isAllowed = useHasScope("messages:read");
  const isPaused = useIsPaused();
  const [message, setMessage] = useState<Message>();
  const [round, setRound] = useState(0);
  const isWanted = clientId !== undefined && isAllowed && !isPaused && !message;
  const { kind } = useStream(
    isWanted ? `${round} ${clientId}` : undefined,
    (api, signal) => api.streamTrace(tenant, { clientId, signal }),
    (records) => setMessage((former) => former ?? records.map(publishedIn).find((found) => found !== undefined)),
  );
  // A trace ends after ten minutes, and is refused while two others run.
  useEffect(() => {
    if (kind !== "ended" && kind !== "failed") return;
    const timer = setTimeout(() => setRound((former) => former + 1), TRACE_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [kind]);
  return message;
}

function publishedIn(record: TraceRecord): Message | undefined {
  const { kind, packet, topic, payload_bytes, at } = record;
  if (kind !== "received" || packet !== "PUBLISH" || !topic) return undefined;
  return { topic, bytes: bytesOf(record), size: payload_bytes ?? 0, at };
}
