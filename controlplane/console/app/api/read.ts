import { keepPreviousData, type QueryKey, type UseQueryResult, useQuery } from "@tanstack/react-query";
import type { Tessera } from "tessera-sdk";
import { expiredUser } from "./caller";
import { currentClient } from "./client";
import { useIsPaused } from "./pause";
import { useStore } from "./store";

/** A result that no component shows is discarded after this time. */
const KEPT_MS = 300_000;

export type Read<T> = UseQueryResult<T>;

export interface ReadOptions {
  /** Reads again at this interval, while the page is visible and not paused. */
  refreshMs?: number;
  /** With `false`, nothing is read yet. */
  enabled?: boolean;
  /** When the key changes, the former result stays until the new one is there. */
  keepsFormer?: boolean;
  /** With `false`, the result is discarded with the component. */
  isKept?: boolean;
}

/**
 * Reads from the API. What is known shows at once, and each write makes it be read again.
 *
 * @param key Names the result in the cache: the id of its tenant or organization, and all else that `fetch` uses.
 */
export function useRead<T>(
  key: QueryKey,
  fetch: (api: Tessera, signal: AbortSignal) => Promise<T>,
  { refreshMs, enabled = true, keepsFormer = false, isKept = true }: ReadOptions = {},
): Read<T> {
  const hasExpired = useStore(expiredUser) !== undefined;
  const isPaused = useIsPaused() || hasExpired;
  return useQuery({
    queryKey: key,
    queryFn: ({ signal }) => fetch(currentClient(), signal),
    enabled,
    gcTime: isKept ? KEPT_MS : 0,
    refetchInterval: isPaused ? false : refreshMs,
    refetchOnWindowFocus: !isPaused,
    placeholderData: keepsFormer ? keepPreviousData : undefined,
  });
}
