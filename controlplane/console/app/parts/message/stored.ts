import type { StoredMessage } from "tessera-sdk";
import { bytesOf } from "../payload/bytes";
import type { Properties } from "./message";

/** The properties of a retained or a queued message, without its expiry. */
export function propertiesOfStored(stored: StoredMessage): Properties {
  const { correlation_data: payload, correlation_data_base64: payload_base64 } = stored;
  const hasCorrelationData = payload !== undefined || payload_base64 !== undefined;
  return {
    contentType: stored.content_type,
    responseTopic: stored.response_topic,
    correlationData: hasCorrelationData ? bytesOf({ payload, payload_base64 }) : undefined,
    isUtf8: stored.payload_is_utf8,
    userProperties: stored.user_properties,
  };
}
