import type { BanPut } from "tessera-sdk";
import { InvalidField } from "../../../api/failure";
import type { Whole } from "../../../api/json";
import { linesOf } from "../../../format/text";

const DURATION_HOURS = { hour: 1, day: 24, week: 7 * 24, month: 30 * 24 };

export interface BanDraft {
  client_ids: string;
  usernames: string;
  addresses: string;
  reason: string;
  end: "never" | "time" | keyof typeof DURATION_HOURS;
  /** In the browser's time zone, as an input for a date and a time has it. */
  expires_at: string;
}

export function draftOf({ client_ids, usernames, addresses, reason = "", expires_at }: BanPut): BanDraft {
  return {
    client_ids: client_ids?.join("\n") ?? "",
    usernames: usernames?.join("\n") ?? "",
    addresses: addresses?.join("\n") ?? "",
    reason,
    end: expires_at ? "time" : "never",
    expires_at: expires_at ? localTime(new Date(expires_at)) : "",
  };
}

/**
 * A field that was not changed gives the value of `initial`, which it cannot always show exactly: a client identifier
 * may have a line break, and a local time occurs twice when summer time ends. Throws `InvalidField`.
 */
export function requestOf(draft: BanDraft, initial: BanPut, now: number): Whole<BanPut> {
  const shown = draftOf(initial);
  const names = (member: "client_ids" | "usernames"): string[] =>
    draft[member] === shown[member] ? (initial[member] ?? []) : draft[member].split("\n").filter((line) => line !== "");
  const lists = { client_ids: names("client_ids"), usernames: names("usernames"), addresses: linesOf(draft.addresses) };
  if (Object.values(lists).every((list) => list.length === 0)) {
    throw new InvalidField("/client_ids", "Enter at least one client ID, username or IP address.");
  }
  const keepsEnd = draft.end === shown.end && draft.expires_at === shown.expires_at;
  return { ...lists, reason: draft.reason, expires_at: keepsEnd ? initial.expires_at : endOf(draft, now) };
}

function endOf({ end, expires_at }: BanDraft, now: number): string | undefined {
  if (end === "never") return undefined;
  const time = end === "time" ? Date.parse(expires_at) : now + DURATION_HOURS[end] * 3_600_000;
  if (!(time > now)) throw new InvalidField("/expires_at", "Enter a time in the future.");
  return new Date(time).toISOString();
}

/** "2026-12-27T14:05" */
function localTime(date: Date): string {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
