import { useEffect, useEffectEvent, useState } from "react";
import type { EventStream, Tessera } from "tessera-sdk";
import { currentClient } from "./client";

/** Items are handed over together at this interval, so that a busy stream does not render for each. */
const BATCH_MS = 200;

/** `at` is when it has ended or failed. */
export type StreamState =
  { kind: "off" | "opening" | "open" } | { kind: "ended"; at: number } | { kind: "failed"; at: number; error: unknown };

/**
 * Follows a stream while the component is shown. `onItems` must bound what it keeps.
 *
 * @param key The stream is opened again when this changes, and is closed while it is `undefined`.
 */
export function useStream<T>(
  key: string | undefined,
  open: (api: Tessera, signal: AbortSignal) => Promise<EventStream<T>>,
  onItems: (items: T[]) => void,
): StreamState {
  const [state, setState] = useState<StreamState>({ kind: key === undefined ? "off" : "opening" });
  const openStream = useEffectEvent(open);
  const handOver = useEffectEvent(onItems);

  useEffect(() => {
    setState({ kind: key === undefined ? "off" : "opening" });
    if (key === undefined) return;
    const closed = new AbortController();
    const batch: T[] = [];
    const flush = (): void => {
      if (batch.length > 0) handOver(batch.splice(0));
    };
    const timer = setInterval(flush, BATCH_MS);
    const follow = async (): Promise<void> => {
      const stream = await openStream(currentClient(), closed.signal);
      setState({ kind: "open" });
      for await (const item of stream) batch.push(item);
    };
    const end = (last: StreamState): void => {
      if (closed.signal.aborted) return;
      flush();
      setState(last);
    };
    follow().then(
      () => end({ kind: "ended", at: Date.now() }),
      (error: unknown) => end({ kind: "failed", at: Date.now(), error }),
    );
    return () => {
      clearInterval(timer);
      closed.abort();
    };
  }, [key]);

  return state;
}
