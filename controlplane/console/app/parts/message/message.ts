import type { UserProperty } from "tessera-sdk";

export type Qos = 0 | 1 | 2;

/** The properties of MQTT 5 that travel with a message. */
export interface Properties {
  contentType?: string;
  responseTopic?: string;
  correlationData?: Uint8Array;
  isUtf8?: boolean;
  expirySeconds?: number;
  userProperties?: readonly UserProperty[];
}

/** A message, whether it has come over MQTT or from the API. */
export interface Message {
  topic: string;
  payload: Uint8Array;
  qos: Qos;
  retain: boolean;
  properties: Properties;
}

export function qosOf(value: unknown): Qos {
  const number = Number(value);
  return number === 1 || number === 2 ? number : 0;
}
