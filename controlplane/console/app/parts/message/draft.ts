import type { UserProperty } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { amountIn } from "../limits/amounts";
import { topicFault } from "../mqtt/topics";
import { hexOf, parseHex, printableOf } from "../payload/bytes";
import type { Message, Qos } from "./message";

/** A larger payload is too slow to edit in a text area. */
export const EDITED_BYTES_MAX = 128 * 1024;

const EXPIRY_SECONDS_MAX = 2 ** 32 - 1;

/** Bytes as they are typed. */
export interface BytesDraft {
  format: "text" | "hex";
  text: string;
}

/** What the fields of a message hold. The members are named as in the API, so that its errors find their fields. */
export interface MessageDraft {
  topic: string;
  payload: BytesDraft;
  qos: Qos;
  retain: boolean;
  content_type: string;
  response_topic: string;
  correlation_data: BytesDraft;
  payload_is_utf8: boolean;
  expiry_seconds: string;
  user_properties: readonly UserProperty[];
}

export function bytesDraftOf(bytes: Uint8Array = new Uint8Array()): BytesDraft {
  const text = printableOf(bytes);
  // A text area would drop carriage returns.
  return text === undefined || text.includes("\r") ? { format: "hex", text: hexOf(bytes) } : { format: "text", text };
}

/** Gives `undefined` for hex that is not valid. */
export function typedBytes({ format, text }: BytesDraft): Uint8Array | undefined {
  return format === "hex" ? parseHex(text) : new TextEncoder().encode(text);
}

/** The same bytes in another format. What has no such form stays as it was typed. */
export function inFormat(draft: BytesDraft, format: BytesDraft["format"]): BytesDraft {
  const bytes = typedBytes(draft);
  if (bytes && format === "hex") return { format, text: hexOf(bytes) };
  return { format, text: bytes ? bytesDraftOf(bytes).text : draft.text };
}

export function draftOf({ topic = "", payload, qos = 1, retain = false, properties }: Partial<Message>): MessageDraft {
  return {
    topic,
    payload: bytesDraftOf(payload),
    qos,
    retain,
    content_type: properties?.contentType ?? "",
    response_topic: properties?.responseTopic ?? "",
    correlation_data: bytesDraftOf(properties?.correlationData),
    payload_is_utf8: properties?.isUtf8 ?? false,
    expiry_seconds: properties?.expirySeconds?.toString() ?? "",
    user_properties: properties?.userProperties ?? [],
  };
}

/** Throws `InvalidField` for a field that no message can have. */
export function messageOf(draft: MessageDraft): Message {
  const correlationData = checkedBytes("/correlation_data", draft.correlation_data);
  const userProperties = draft.user_properties.filter(({ name, value }) => name !== "" || value !== "");
  return {
    topic: checkedTopic("/topic", draft.topic),
    payload: checkedBytes("/payload", draft.payload),
    qos: draft.qos,
    retain: draft.retain,
    properties: {
      ...(draft.content_type !== "" && { contentType: draft.content_type }),
      ...(draft.response_topic !== "" && { responseTopic: checkedTopic("/response_topic", draft.response_topic) }),
      ...(correlationData.length > 0 && { correlationData }),
      ...(draft.payload_is_utf8 && { isUtf8: true }),
      ...(draft.expiry_seconds !== "" && { expirySeconds: checkedExpiry(draft.expiry_seconds) }),
      ...(userProperties.length > 0 && { userProperties }),
    },
  };
}

function checkedTopic(pointer: string, topic: string): string {
  const fault = topicFault(topic);
  if (fault) throw new InvalidField(pointer, fault);
  return topic;
}

function checkedBytes(pointer: string, draft: BytesDraft): Uint8Array {
  const bytes = typedBytes(draft);
  if (!bytes) throw new InvalidField(pointer, "Enter pairs of hex digits, such as 01 ff.");
  return bytes;
}

function checkedExpiry(text: string): number {
  const seconds = amountIn(text, "seconds", "/expiry_seconds");
  if (seconds >= 1 && seconds <= EXPIRY_SECONDS_MAX) return seconds;
  throw new InvalidField("/expiry_seconds", "Enter a whole number of seconds, from 1 to 4,294,967,295.");
}
