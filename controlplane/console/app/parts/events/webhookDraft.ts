import type { EventWebhook, EventWebhookPut } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { parseHeaders } from "../headers";
import { type EventType, isEventType } from "./types";

export interface WebhookDraft {
  url: string;
  selection: "all" | "some";
  events: readonly EventType[];
  format: "batch" | "single";
  /** Whether the stored headers are replaced. Their values cannot be read, so they cannot be edited. */
  replacesHeaders: boolean;
  /** One `Name: value` in each line. */
  headers: string;
}

export function draftOf({ url, events = [], format }: Pick<EventWebhook, "url" | "events" | "format">): WebhookDraft {
  return {
    url,
    selection: events.length === 0 ? "all" : "some",
    events: events.filter(isEventType),
    format: format === "single" ? "single" : "batch",
    replacesHeaders: false,
    headers: "",
  };
}

export function requestOf({ url, selection, events, format, replacesHeaders, headers }: WebhookDraft): EventWebhookPut {
  // The API would read an empty list as all types.
  if (selection === "some" && events.length === 0) throw new InvalidField("/events", "Choose at least one type.");
  const request = { url: url.trim(), events: selection === "all" ? [] : [...events], format };
  return replacesHeaders ? { ...request, headers: parseHeaders(headers, "/headers") } : request;
}
