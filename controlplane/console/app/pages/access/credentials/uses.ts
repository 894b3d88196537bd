import type { Credential, PolicyTest, Tessera } from "tessera-sdk";
import { unlessMissing } from "../../../api/failure";
import { helloTopic, LABEL } from "../../../parts/policy/firstDevice";

/** Each use costs a request whenever the policy is edited. */
const CLIENTS_MAX = 3;
const SUBSCRIPTIONS_MAX = 5;

/** Something that a device does, and that a policy may deny. */
export type Use = Pick<PolicyTest, "action" | "topic" | "client_id">;

/** A sample of what a credential's devices do. The API does not tell to which topics they publish. */
export async function readUses(
  api: Tessera,
  tenant: string,
  { username, labels }: Credential,
  signal: AbortSignal,
): Promise<Use[]> {
  const uses: Use[] = [{ action: "connect" }];
  if (labels?.[LABEL.name] === LABEL.value) uses.push({ action: "publish_retained", topic: helloTopic(username) });
  const clients = await api.listClients(tenant, { username, limit: CLIENTS_MAX, signal }).page();
  for (const { client_id } of clients.data) {
    const page = await unlessMissing(
      api.listSubscriptionsByQuery(tenant, client_id, { limit: SUBSCRIPTIONS_MAX, signal }).page(),
    );
    for (const { filter } of page?.data ?? []) {
      const topic = filter.replace(/^\$share\/[^/]+\//, "");
      uses.push({ action: topic === filter ? "subscribe" : "subscribe_shared", topic, client_id });
    }
  }
  return uses;
}
