import type { Event, EventData } from "tessera-sdk";
import { formatCount, formatNumber } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { formatDuration } from "../../format/time";
import type { Tone } from "../../ui/Badge";
import { titleOfLimit } from "../limits/titles";
import { isLoggedType, type LoggedType } from "./types";

/** The Session Expiry Interval of a session that never expires. */
export const NEVER_EXPIRES = 0xffff_ffff;

const DISCONNECT_CAUSES: ReadonlyMap<string, string> = new Map([
  ["disconnected", "the device closed the connection"],
  ["connection_lost", "the connection was lost"],
  ["taken_over", "another connection used its client ID"],
  ["keep_alive_timeout", "its keep-alive timed out"],
  ["write_timeout", "it stopped reading"],
  ["protocol_error", "it violated the MQTT protocol"],
  ["limit_reached", "a limit was reached"],
  ["credential_revoked", "its credential was revoked"],
  ["token_expired", "its token expired"],
  ["policy_denied", "its policy no longer allowed it"],
  ["banned", "it was banned"],
  ["ended_by_operator", "an administrator disconnected it"],
  ["tenant_closed", "the tenant was suspended"],
  ["server_shutdown", "the broker node shut down"],
  ["server_overloaded", "the broker node was overloaded"],
  ["server_failed", "the broker node failed"],
]);

const SESSION_ENDS: ReadonlyMap<string, string> = new Map([
  ["expired", "the session expired"],
  ["clean_start", "the device requested a clean start"],
  ["disconnected", "it was set to expire on disconnect"],
  ["deleted", "an administrator deleted it"],
]);

/** A later server may send codes that are not known here. */
function wordsFor(code: string, known: ReadonlyMap<string, string>): string {
  return known.get(code) ?? code.replaceAll("_", " ");
}

/** Why a connection has ended, as a clause. */
export function disconnectCause(cause: string): string {
  return wordsFor(cause, DISCONNECT_CAUSES);
}

export interface EventSentence {
  tone: Tone;
  /** If the event is about a client, this goes on from its identifier. */
  text: string;
}

const SENTENCES: Record<LoggedType, (data: EventData) => EventSentence> = {
  "tessera.client.connected.v1": ({ address, protocol, session_present }) => ({
    tone: "good",
    text: `connected from ${address} with ${protocol}${session_present ? ", and resumed its session" : ""}.`,
  }),
  "tessera.client.disconnected.v1": ({ cause = "", ended_by }) => ({
    tone: ended_by === "client" ? "neutral" : "warn",
    text: `went offline: ${disconnectCause(cause)}.`,
  }),
  "tessera.session.begun.v1": ({ expiry_seconds = 0 }) => ({
    tone: "neutral",
    text:
      expiry_seconds === NEVER_EXPIRES
        ? "started a session that never expires."
        : `started a session that is kept for ${formatDuration(expiry_seconds)} while offline.`,
  }),
  "tessera.session.ended.v1": ({ reason = "" }) => ({
    tone: "neutral",
    text: `no longer has a persistent session: ${wordsFor(reason, SESSION_ENDS)}.`,
  }),
  "tessera.session.expiring.v1": ({ client_id = "", count = 0, expiry_seconds = 0 }) => ({
    tone: "warn",
    text: `The session of “${visible(client_id)}” expires in ${formatDuration(expiry_seconds)}, with ${formatCount(count, "message")}.`,
  }),
  "tessera.session.expired.v1": ({ client_id, count = 0 }) => ({
    tone: "bad",
    text: `${client_id === undefined ? "Further sessions" : `The session of “${visible(client_id)}”`} expired with ${formatCount(count, "undelivered message")}.`,
  }),
  "tessera.limit.usage.v1": ({ limit = "", percent = 0, usage = 0, value = 0, explanation }) => ({
    tone: percent >= 100 ? "bad" : "warn",
    text: `The limit “${titleOfLimit(limit)}” reached ${percent}%: ${formatNumber(usage)} of ${formatNumber(value)}.${explanation ? ` ${explanation.replaceAll(/`([^`]*)`/g, "“$1”")}` : ""}`,
  }),
  "tessera.spend.reached.v1": ({ limit_of, percent, month, stopped }) => ({
    tone: stopped ? "bad" : "warn",
    text: `The ${limit_of} reached ${percent}% of its spend limit for ${month}.${stopped ? " The tenant was stopped." : ""}`,
  }),
  "tessera.integration.failing.v1": ({ integration, explanation = "" }) => ({
    tone: "bad",
    text: `The integration “${integration}” is failing. ${sentence(explanation)}`,
  }),
  "tessera.integration.dropping.v1": ({ integration, count, explanation = "" }) => ({
    tone: "bad",
    text: `The integration “${integration}” ${count ? "lost" : "may have lost"} messages. ${sentence(explanation)}`,
  }),
  "tessera.integration.recovered.v1": ({ integration }) => ({
    tone: "good",
    text: `The integration “${integration}” works again.`,
  }),
};

export function sentenceOf({ type, data, subject }: Pick<Event, "type" | "data" | "subject">): EventSentence {
  if (isLoggedType(type)) return SENTENCES[type](data);
  if (type === "tessera.events.dropped.v1") {
    const events = data.count === undefined ? "Some events" : formatCount(data.count, "event");
    return { tone: "warn", text: `${events} expired before this page could load them.` };
  }
  return { tone: "neutral", text: `${subject === undefined ? "There was" : "had"} an event of the type ${type}.` };
}
