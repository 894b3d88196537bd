import type { RetainedMessagePut, StoredMessage } from "tessera-sdk";
import { InvalidField, unlessMissing } from "../../api/failure";
import { type Read, useRead } from "../../api/read";
import { type Message, qosOf } from "../../parts/message/message";
import { propertiesOfStored } from "../../parts/message/stored";
import { bytesOf, printableOf } from "../../parts/payload/bytes";

/** Reads the start of a topic's retained message, which is `null` if it has none. */
export function useRetainedMessage(tenant: string, topic: string): Read<StoredMessage | null> {
  return useRead(["getRetainedMessage", tenant, topic], async (api, signal) => {
    // The level before the slash of `/a` is empty, and no topic by itself.
    if (topic === "") return null;
    return (await unlessMissing(api.getRetainedMessage(tenant, topic, { signal })))?.data ?? null;
  });
}

/** Its expiry is the time that is left at `now`, so that an edit does not prolong it. */
export function messageOfStored(stored: StoredMessage, now: number): Message {
  const { expires_at } = stored;
  return {
    topic: stored.topic,
    payload: bytesOf(stored),
    qos: qosOf(stored.qos),
    retain: true,
    properties: {
      ...propertiesOfStored(stored),
      expirySeconds: expires_at ? Math.max(1, Math.round((Date.parse(expires_at) - now) / 1000)) : undefined,
    },
  };
}

export function putOf({ payload, qos, properties }: Message): RetainedMessagePut {
  if (payload.length === 0) throw new InvalidField("/payload", "A retained message cannot be empty.");
  const { correlationData, userProperties } = properties;
  const text = printableOf(payload);
  return {
    ...(text === undefined ? { payload_base64: payload.toBase64() } : { payload: text }),
    qos,
    content_type: properties.contentType,
    response_topic: properties.responseTopic,
    correlation_data_base64: correlationData?.toBase64(),
    payload_is_utf8: properties.isUtf8,
    expiry_seconds: properties.expirySeconds,
    user_properties: userProperties && [...userProperties],
  };
}
