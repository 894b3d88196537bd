import { ApiError, TransportError, UnexpectedResponseError } from "./errors.js";

/** How often a client sends a request, and how long it pauses in between. */
export interface RetryPolicy {
  /** How often a request is sent at most. With 1, it is never repeated. Default 100, so the timeout comes first. */
  attempts: number;
  /** The first pause is a random part of this, which doubles each time. Default 100. */
  firstPauseMs: number;
  /** No pause is longer, unless the server asks for it. Default 5,000. */
  maxPauseMs: number;
}

export const DEFAULT_RETRY: RetryPolicy = { attempts: 100, firstPauseMs: 100, maxPauseMs: 5_000 };

/** A pause is cut short so that the attempt after it has this much time. */
const LAST_ATTEMPT_MS = 1_000;

/** Nodes remember an idempotency key for a minute. A repetition that comes later would be delivered again. */
export const REPUBLISH_MS_MAX = 50_000;

/** A longer delay would make a timer fire at once. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Whether another attempt can help and does no harm. */
export function mayRepeat(error: unknown, request: { isRepeatable: boolean; isToNode: boolean }): boolean {
  if (error instanceof TransportError) return error.neverSent || request.isRepeatable;
  if (error instanceof UnexpectedResponseError) return [502, 503, 504].includes(error.status) && request.isRepeatable;
  if (!(error instanceof ApiError)) return false;
  const { status, code } = error;
  const isSurelyNotDone =
    (status === 429 && code !== "limit_reached") ||
    (status === 503 && (code === "overloaded" || request.isToNode)) ||
    code === "idempotency_in_progress";
  return isSurelyNotDone || (request.isRepeatable && (status === 408 || status === 429 || status >= 500));
}

/** Whether another server might have done better. */
export function blamesServer(error: unknown): boolean {
  if (error instanceof ApiError) return error.status >= 500 && error.code !== "no_response";
  return error instanceof TransportError || error instanceof UnexpectedResponseError;
}

/** The pause after so many failures. It is random, so that clients that failed together do not return together. */
export function pauseMs(policy: RetryPolicy, failures: number, error: unknown, random = Math.random()): number {
  if (error instanceof ApiError && error.retryAfterSeconds !== undefined) return error.retryAfterSeconds * 1000;
  return random * Math.min(policy.firstPauseMs * 2 ** Math.min(failures - 1, 32), policy.maxPauseMs);
}

/** The same for a call that has only so much time left. */
export function pauseMsWithin(leftMs: number, policy: RetryPolicy, failures: number, error: unknown): number {
  const pause = pauseMs(policy, failures, error);
  const isAskedFor = error instanceof ApiError && error.retryAfterSeconds !== undefined;
  return isAskedFor || leftMs <= LAST_ATTEMPT_MS ? pause : Math.min(pause, leftMs - LAST_ATTEMPT_MS);
}

export function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      if (signal?.aborted) reject(signal.reason);
      else resolve();
    };
    const timer = setTimeout(end, Math.min(ms, TIMER_MS_MAX));
    signal?.addEventListener("abort", end);
  });
}
