import type { EventWebhook, EventWebhookPut } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { type EventType, isEventType } from "../../parts/events/types";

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
  return replacesHeaders ? { ...request, headers: parseHeaders(headers) } : request;
}

function parseHeaders(text: string): Record<string, string> {
  const headers = new Map<string, string>();
  for (const [index, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const colon = line.indexOf(":");
    if (colon < 0)
      throw new InvalidField("/headers", `Line ${index + 1} needs a colon between the name and the value.`);
    const name = line.slice(0, colon).trim();
    if (headers.has(name)) throw new InvalidField("/headers", `Line ${index + 1} repeats a name.`);
    headers.set(name, line.slice(colon + 1).trim());
  }
  return Object.fromEntries(headers);
}
