import type { EventWebhook, EventWebhookPut } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { type EventType, isEventType } from "../../parts/events/types";

export interface WebhookDraft {
  url: string;
  selection: "all" | "some";
  events: readonly EventType[];
}

export function draftOf({ url, events = [] }: Pick<EventWebhook, "url" | "events">): WebhookDraft {
  return { url, selection: events.length === 0 ? "all" : "some", events: events.filter(isEventType) };
}

export function requestOf({ url, selection, events }: WebhookDraft): EventWebhookPut {
  // The API would read an empty list as all types.
  if (selection === "some" && events.length === 0) throw new InvalidField("/events", "Choose at least one type.");
  return { url: url.trim(), events: selection === "all" ? [] : [...events] };
}
