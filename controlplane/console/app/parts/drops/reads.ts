import type { ClientActivity, DropReport } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";

const REFRESH_MS = 5_000;

/** The tenant's denials and drops, the latest first: one count for each reason, or for each client and reason. */
export function useDrops(by: "reason" | "client"): Read<DropReport> {
  const { id } = useTenant();
  return useRead(
    ["getDrops", id, by],
    async (api, signal) => (await api.getDrops(id, { byClient: by === "client", signal })).data,
    { refreshMs: REFRESH_MS },
  );
}

export interface DatedActivity extends ClientActivity {
  /** When it was read, by the server's clock. The browser's may be wrong. */
  at: number;
}

/** A client's message counts, will, denials and drops, and its last disconnect. */
export function useClientActivity(clientId: string, refreshMs: number = REFRESH_MS): Read<DatedActivity> {
  const { id } = useTenant();
  return useRead(
    ["getClientActivityByQuery", id, clientId],
    async (api, signal) => {
      const { data, headers } = await api.getClientActivityByQuery(id, clientId, { signal });
      return { ...data, at: Date.parse(headers.get("date") ?? "") || Date.now() };
    },
    { refreshMs },
  );
}
