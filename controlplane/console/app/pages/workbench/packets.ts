import type { IPublishPacket, MqttClient, Packet } from "mqtt";
import type { UserProperty } from "tessera-sdk";
import { type Message, type Properties, type Qos, qosOf } from "../../parts/message/message";
import { isFailure, MqttRefusal } from "../../parts/mqtt/reasons";

const NO_MATCHING_SUBSCRIBERS = 0x10;

/** What the server has said about a message. With QoS 0 it says nothing. */
export type Outcome = "sent" | "accepted" | "no subscribers";

type PacketProperties = NonNullable<IPublishPacket["properties"]>;

export function messageOfPacket({ topic, payload, qos, retain, properties }: IPublishPacket): Message {
  return {
    topic,
    payload: typeof payload === "string" ? new TextEncoder().encode(payload) : payload,
    qos,
    retain,
    properties: properties ? propertiesOfPacket(properties) : {},
  };
}

function propertiesOfPacket(properties: PacketProperties): Properties {
  return {
    contentType: properties.contentType,
    responseTopic: properties.responseTopic,
    correlationData: properties.correlationData,
    isUtf8: properties.payloadFormatIndicator,
    expirySeconds: properties.messageExpiryInterval,
    userProperties: Object.entries(properties.userProperties ?? {}).flatMap(([name, values]) =>
      [values].flat().map((value) => ({ name, value })),
    ),
  };
}

function packetProperties(properties: Properties): PacketProperties {
  const { contentType, responseTopic, correlationData, isUtf8, expirySeconds, userProperties } = properties;
  // MQTT.js fails on a member that is `undefined`.
  return {
    ...(contentType !== undefined && { contentType }),
    ...(responseTopic !== undefined && { responseTopic }),
    ...(correlationData && { correlationData: asBuffer(correlationData) }),
    ...(isUtf8 && { payloadFormatIndicator: true }),
    ...(expirySeconds !== undefined && { messageExpiryInterval: expirySeconds }),
    ...(userProperties && { userProperties: valuesByName(userProperties) }),
  };
}

function valuesByName(properties: readonly UserProperty[]): Record<string, string[]> {
  const byName = new Map<string, string[]>();
  for (const { name, value } of properties) byName.set(name, [...(byName.get(name) ?? []), value]);
  return Object.fromEntries(byName);
}

/** The types of MQTT.js ask for a `Buffer`, which browsers lack. It writes any `Uint8Array`. */
function asBuffer(bytes: Uint8Array): Buffer {
  return bytes as Buffer;
}

/** Publishes a message, and waits for its acknowledgement. A refusal is an `MqttRefusal`. */
export function publish(client: MqttClient, { topic, payload, qos, retain, properties }: Message): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    let acknowledgement: Extract<Packet, { cmd: "puback" | "pubrec" }> | undefined;
    // The callback is not told that nobody subscribes, so the packet itself is looked at.
    const watch = (packet: Packet): void => {
      if ((packet.cmd === "puback" || packet.cmd === "pubrec") && packet.messageId === id) acknowledgement = packet;
    };
    // Nor is it called when the connection ends, since MQTT.js hopes for another one.
    const giveUp = (): void => finish(new Error("The connection closed before the broker acknowledged."));
    const finish = (error?: Error): void => {
      client.off("packetreceive", watch).off("close", giveUp);
      const code = acknowledgement?.reasonCode ?? 0;
      if (isFailure(code)) reject(new MqttRefusal(code, acknowledgement?.properties?.reasonString));
      else if (error) reject(error);
      else resolve(qos === 0 ? "sent" : code === NO_MATCHING_SUBSCRIBERS ? "no subscribers" : "accepted");
    };
    client.on("packetreceive", watch).on("close", giveUp);
    client.publish(topic, asBuffer(payload), { qos, retain, properties: packetProperties(properties) }, finish);
    const id = client.getLastMessageId();
  });
}

/** Subscribes, and returns the QoS that was granted. A refusal is an `MqttRefusal`. */
export function subscribe(client: MqttClient, filter: string, qos: Qos, wantsRetained: boolean): Promise<Qos> {
  return new Promise((resolve, reject) => {
    client.subscribe(filter, { qos, rh: wantsRetained ? 0 : 2 }, (error, _granted, suback) => {
      const code = Number(suback?.granted[0] ?? 0);
      if (isFailure(code)) reject(new MqttRefusal(code, suback?.properties?.reasonString));
      else if (error) reject(error);
      else resolve(qosOf(code));
    });
  });
}
