import type { Client, ClientPresence, ConnectAttempt } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { unlessMissing } from "../../api/failure";
import { type Read, type ReadOptions, useRead } from "../../api/read";
import { hasEventLog } from "../../parts/events/EventLogOff";

/** The page of a client reads its parts again at this interval. */
export const REFRESH_MS = 3_000;

/** A tenant keeps no more refused connections than this. */
const REFUSALS_KEPT = 200;
const REFUSALS_REFRESH_MS = 10_000;

/** What the nodes know of a client: `null` if it is not connected and has no stored session. */
export function useClient(clientId: string, options?: ReadOptions): Read<Client | null> {
  const tenant = useTenant();
  return useRead(
    ["getClientByQuery", tenant.id, clientId, "or null"],
    async (api, signal) => (await unlessMissing(api.getClientByQuery(tenant.id, clientId, { signal })))?.data ?? null,
    options,
  );
}

/** What the event log knows of a client: `null` if nothing. Without the log, or the right to it, nothing is read. */
export function usePresence(clientId: string): Read<ClientPresence | null> {
  const tenant = useTenant();
  const enabled = useHasScope("events:read") && hasEventLog(tenant);
  return useRead(
    ["getPresenceByQuery", tenant.id, clientId, "or null"],
    async (api, signal) => (await unlessMissing(api.getPresenceByQuery(tenant.id, clientId, { signal })))?.data ?? null,
    { enabled, refreshMs: REFRESH_MS },
  );
}

/** The last refused connection with this client identifier. */
export function useLastRefusal(clientId: string): Read<ConnectAttempt | null> {
  const tenant = useTenant();
  return useRead(
    ["listConnectAttempts", tenant.id, { lastOf: clientId }],
    async (api, signal) => {
      const { data } = await api.listConnectAttempts(tenant.id, { limit: REFUSALS_KEPT, signal }).page();
      return data.find((attempt) => attempt.client_id === clientId) ?? null;
    },
    { refreshMs: REFUSALS_REFRESH_MS },
  );
}

/** The user name, if a credential has it. A client that has logged in with a token or by a webhook may have none. */
export function useCredentialName(username: string | null | undefined): string | undefined {
  const tenant = useTenant();
  const read = useRead(
    ["listCredentials", tenant.id, { nameOf: username }],
    async (api, signal) => {
      const { data } = await api.listCredentials(tenant.id, { username: username ?? undefined, signal }).page();
      return data[0]?.username ?? null;
    },
    { enabled: Boolean(username) },
  );
  return read.data ?? undefined;
}
