import type { Integration, Tessera } from "tessera-sdk";

/** As many as the largest built-in plan allows. */
const INTEGRATIONS_MAX = 200;

/** The integrations of a tenant with their states, in one request. */
export async function readIntegrations(api: Tessera, tenant: string, signal: AbortSignal): Promise<Integration[]> {
  return (await api.listIntegrations(tenant, { limit: INTEGRATIONS_MAX, signal }).page()).data;
}
