import { useEffect, useState, useSyncExternalStore } from "react";
import { ApiError, type Event, type EventStream, type Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { readFullPage } from "../../api/list";
import { useIsPaused } from "../../api/pause";
import { type StreamState, useStream } from "../../api/stream";
import { withStreamed } from "./merge";
import type { LoggedType } from "./types";

const LOG_OFF_RETRY_MS = 3_000;

export interface EventFilter {
  type: LoggedType | undefined;
  clientId: string | undefined;
}

export interface LiveEvents {
  /** The newest first. It is `undefined` until the history is read. */
  events: readonly Event[] | undefined;
  stream: StreamState;
  retry: () => void;
}

function followVisibility(listener: () => void): () => void {
  document.addEventListener("visibilitychange", listener);
  return () => document.removeEventListener("visibilitychange", listener);
}

/** The last events, and new ones as they come. Another filter needs a new component. */
export function useLiveEvents(filter: EventFilter): LiveEvents {
  const tenant = useTenant();
  const [events, setEvents] = useState<readonly Event[]>();
  const [attempt, setAttempt] = useState(0);
  // All tabs of a browser share six connections to the API, so a stream that nobody watches is closed.
  const isHidden = useSyncExternalStore(followVisibility, () => document.hidden);
  const isWatched = !useIsPaused() && !isHidden;

  // The stream opens before the history is read, so that no event falls between the two.
  const open = async (api: Tessera, signal: AbortSignal): Promise<EventStream<Event>> => {
    const stream = await api.streamEvents(tenant.id, { ...filter, signal });
    try {
      const history = await readFullPage(
        (cursor, limit) => api.listEvents(tenant.id, { ...filter, order: "newest", cursor, limit, signal }).page(),
        undefined,
      );
      setEvents(history.data);
      return stream;
    } catch (error) {
      stream.close();
      throw error;
    }
  };
  const stream = useStream(isWatched || events === undefined ? String(attempt) : undefined, open, (streamed) =>
    setEvents((shown = []) => withStreamed(shown, streamed)),
  );

  // A log that was just turned on may not have reached the nodes yet.
  const isLogOff =
    stream.kind === "failed" && stream.error instanceof ApiError && stream.error.code === "event_log_off";
  useEffect(() => {
    if (!isLogOff) return;
    const timer = setTimeout(() => setAttempt((former) => former + 1), LOG_OFF_RETRY_MS);
    return () => clearTimeout(timer);
  }, [isLogOff]);

  return { events, stream, retry: () => setAttempt(attempt + 1) };
}
