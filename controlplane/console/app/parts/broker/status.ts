import { ApiError, type Quota, type Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type ReadOptions, useRead } from "../../api/read";

/** It is `unknown` if the caller may not ask, or the request has failed for another reason. */
export type BrokerStatus = "up" | "degraded" | "down" | "unknown";

/** The API keeps the nodes' last report for ever. Only a request that they must answer tells whether it still holds. */
export async function readBrokerStatus(api: Tessera, tenant: string, signal: AbortSignal): Promise<BrokerStatus> {
  try {
    const { nodes_missing } = await api.listClients(tenant, { limit: 1, signal }).page();
    return nodes_missing > 0 ? "degraded" : "up";
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return error.code === "nodes_unavailable" ? "down" : "unknown";
  }
}

export function useBrokerStatus(options: ReadOptions): BrokerStatus | undefined {
  const { id } = useTenant();
  return useRead(["brokerStatus", id], (api, signal) => readBrokerStatus(api, id, signal), options).data;
}

/** While the broker is down, the usage that nodes have reported is left out. */
export function currentQuotas(quotas: readonly Quota[], status: BrokerStatus | undefined): readonly Quota[] {
  return status === "down" ? quotas.map((quota) => (quota.peak == null ? quota : { ...quota, usage: null })) : quotas;
}
