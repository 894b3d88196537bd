import type { DeliveryExplanation } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";

const REFRESH_MS = 10_000;

/** The API lists drops only with an explanation. It has those of the whole tenant, whatever client and topic it is about. */
const ANY_NAME = "console";

/** A sample of the tenant's rejected and dropped messages, the newest first. It includes the last one for `clientId`. */
export function useRecentDrops(
  clientId?: string,
): Read<Pick<DeliveryExplanation, "drops" | "as_of" | "nodes_missing">> {
  const { id } = useTenant();
  const question = { client_id: clientId || ANY_NAME, topic: ANY_NAME };
  return useRead(
    ["recentDrops", id, clientId],
    async (api, signal) => (await api.explainDelivery(id, question, { signal })).data,
    { refreshMs: REFRESH_MS },
  );
}
