import type { Download, GetPlatformUsageParams, Pager, Tessera, Usage } from "tessera-sdk";

/** Whose usage a page shows: a tenant's, an organization's or the platform's. */
export interface UsageSource {
  /** Names it in the cache. */
  key: readonly string[];
  /** Names it in the name of a file. */
  name: string;
  read: (api: Tessera, options: GetPlatformUsageParams) => Pager<Usage>;
  download: (api: Tessera, options: GetPlatformUsageParams) => Download;
}

/** Nodes report once a minute, unless they are told to do so more often. */
export const REFRESH_MS = 30_000;
