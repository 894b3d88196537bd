export const LIVE_EVENTS_MAX = 200;

/**
 * Puts what a stream has brought, the oldest first, before the events that are shown, the newest first. The stream
 * begins before the history is read, so both may have an event. It then takes its place in the stream.
 */
export function withStreamed<E extends { id: string }>(shown: readonly E[], streamed: readonly E[]): E[] {
  const byId = new Map([...streamed.toReversed(), ...shown].map((event) => [event.id, event]));
  return [...byId.values()].slice(0, LIVE_EVENTS_MAX);
}
