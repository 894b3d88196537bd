import type { ConnectAttempt, Page, Quota, Usage } from "tessera-sdk";
import { cache } from "../../api/cache";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";
import { type BrokerStatus, readBrokerStatus } from "../../parts/broker/status";
import { type Load, SAMPLE_MS, withGap, withSample } from "./timeline";

const HISTORY_REFRESH_MS = 20_000;
const REFUSALS_REFRESH_MS = 10_000;
const REFUSALS_READ = 50;

export interface LiveQuotas {
  broker: BrokerStatus;
  quotas: readonly Quota[];
  /** What each read of the quotas has said, the oldest first. */
  samples: readonly Load[];
  /** When they were read, by the server's clock. The history is by that clock too, and the browser's may be wrong. */
  at: number;
}

/** The samples are in the cache, so the charts go on after a visit to another page. */
export function useLiveQuotas(): Read<LiveQuotas> {
  const { id } = useTenant();
  const key = ["getQuotas", id, "with samples"];
  return useRead(
    key,
    async (api, signal) => {
      const broker = await readBrokerStatus(api, id, signal);
      const { data, headers } = await api.getQuotas(id, { signal });
      const at = Date.parse(headers.get("date") ?? "") || Date.now();
      const former = cache.getQueryData<LiveQuotas>(key)?.samples ?? [];
      const samples = broker === "down" ? withGap(former, at) : withSample(former, data.data, at);
      return { broker, quotas: data.data, samples, at };
    },
    { refreshMs: SAMPLE_MS },
  );
}

/** The last 24 hours, in steps of five minutes. */
export function useUsageHistory(): Read<Usage[]> {
  const { id } = useTenant();
  return useRead(
    ["getTenantUsage", id, "last day in 5m"],
    async (api, signal) => (await api.getTenantUsage(id, { step: "5m", signal }).page()).data,
    { refreshMs: HISTORY_REFRESH_MS },
  );
}

/** The last refused connections, the newest first. */
export function useRefusals(): Read<Page<ConnectAttempt>> {
  const { id } = useTenant();
  return useRead(
    ["listConnectAttempts", id, "newest for the overview"],
    (api, signal) => api.listConnectAttempts(id, { limit: REFUSALS_READ, signal }).page(),
    { refreshMs: REFUSALS_REFRESH_MS },
  );
}
