import type { Quota, Usage } from "tessera-sdk";
import { cache } from "../../api/cache";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";
import { type Load, SAMPLE_MS, withSample } from "./timeline";

const HISTORY_REFRESH_MS = 60_000;

export interface LiveQuotas {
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
      const { data, headers } = await api.getQuotas(id, { signal });
      const at = Date.parse(headers.get("date") ?? "") || Date.now();
      const former = cache.getQueryData<LiveQuotas>(key)?.samples ?? [];
      return { quotas: data.data, samples: withSample(former, data.data, at), at };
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
