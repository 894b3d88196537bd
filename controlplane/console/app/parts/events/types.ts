import type { EventWebhookPut, ListEventsParams } from "tessera-sdk";

/** A type that a webhook can choose. */
export type EventType = NonNullable<EventWebhookPut["events"]>[number];

/** A type that the event log has. */
export type LoggedType = NonNullable<ListEventsParams["type"]>;

interface TypeInfo<T extends EventType> {
  title: string;
  /** When it comes. */
  hint: string;
  isLogged: T extends LoggedType ? true : false;
}

/** The compiler refuses this table if it lacks a type of the API, or is wrong about the log. */
export const EVENT_TYPES: { readonly [T in EventType]: TypeInfo<T> } = {
  "tessera.client.connected.v1": { title: "Client connected", hint: "A client connected.", isLogged: true },
  "tessera.client.disconnected.v1": {
    title: "Client disconnected",
    hint: "A connection closed. Includes the cause.",
    isLogged: true,
  },
  "tessera.session.begun.v1": { title: "Session started", hint: "A persistent session started.", isLogged: true },
  "tessera.session.ended.v1": { title: "Session ended", hint: "A persistent session ended.", isLogged: true },
  "tessera.session.expiring.v1": {
    title: "Session expiring",
    hint: "An offline session with messages expires within a day.",
    isLogged: true,
  },
  "tessera.session.expired.v1": { title: "Session expired", hint: "Its queued messages are lost.", isLogged: true },
  "tessera.connection.refused.v1": {
    title: "Connection refused",
    hint: "A connection attempt failed. Includes the cause.",
    isLogged: false,
  },
  "tessera.subscription.refused.v1": {
    title: "Subscription refused",
    hint: "At most one per second.",
    isLogged: false,
  },
  "tessera.publish.refused.v1": { title: "Publish refused", hint: "At most one per second.", isLogged: false },
  "tessera.limit.reached.v1": { title: "Limit reached", hint: "An action was refused by a limit.", isLogged: false },
  "tessera.limit.usage.v1": { title: "Limit usage", hint: "At 80, 95 and 100% of a limit.", isLogged: true },
  "tessera.spend.reached.v1": {
    title: "Spend threshold reached",
    hint: "At 50, 80 and 100% of a spend limit.",
    isLogged: true,
  },
  "tessera.integration.failing.v1": { title: "Integration failing", hint: "After five minutes.", isLogged: true },
  "tessera.integration.dropping.v1": {
    title: "Integration dropping",
    hint: "It has lost messages, or may have.",
    isLogged: true,
  },
  "tessera.integration.recovered.v1": {
    title: "Integration recovered",
    hint: "It has worked for five minutes.",
    isLogged: true,
  },
  "tessera.messages.received.v1": { title: "Messages received", hint: "Counted over 10 seconds.", isLogged: false },
  "tessera.messages.delivered.v1": { title: "Messages delivered", hint: "Counted over 10 seconds.", isLogged: false },
  "tessera.messages.retained.v1": { title: "Messages retained", hint: "Counted over 10 seconds.", isLogged: false },
  "tessera.messages.dropped.v1": { title: "Messages dropped", hint: "Counted over 10 seconds.", isLogged: false },
  "tessera.events.dropped.v1": {
    title: "Events dropped",
    hint: "Events were lost. Always sent.",
    isLogged: false,
  },
};

export function isEventType(type: string): type is EventType {
  return Object.hasOwn(EVENT_TYPES, type);
}

export function isLoggedType(type: string): type is LoggedType {
  return isEventType(type) && EVENT_TYPES[type].isLogged;
}

export const ALL_TYPES: readonly EventType[] = Object.keys(EVENT_TYPES).filter(isEventType);

export function titleOfType(type: string): string {
  return isEventType(type) ? EVENT_TYPES[type].title : type;
}
