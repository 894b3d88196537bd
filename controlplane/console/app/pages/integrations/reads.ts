import type { ReadOptions } from "../../api/read";

/** What a former visit has read is not kept, since it would look current. */
export const LIVE: ReadOptions = { refreshMs: 3_000, isKept: false };

const TIMEOUT_MS = 15_000;

/** Ends a read that hangs, during which the page would go on showing old figures. */
export function withDeadline(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
}
