import type { IntegrationTarget } from "tessera-sdk";

export const KINDS = [
  { value: "postgresql", label: "PostgreSQL", hint: "Store each message as a row, and query JSON payloads with SQL." },
  { value: "http", label: "HTTP", hint: "Post messages to your web service in signed requests." },
  { value: "kafka", label: "Kafka", hint: "Write messages to a Kafka topic, keyed by their MQTT topic." },
  { value: "mqtt", label: "MQTT bridge", hint: "Send messages to another broker, or receive them from it." },
] as const;

export type Kind = (typeof KINDS)[number]["value"];

export function kindOf(target: IntegrationTarget): (typeof KINDS)[number] {
  return KINDS.find(({ value }) => target[value]) ?? KINDS[0];
}

export function isInward({ mqtt }: IntegrationTarget): boolean {
  return mqtt?.direction === "in";
}

/** "Kafka", or "MQTT bridge (in)". */
export function titleOfTarget(target: IntegrationTarget): string {
  return kindOf(target).label + (target.mqtt ? ` (${target.mqtt.direction})` : "");
}

/** Where the target is, in one line. */
export function locationOf({ http, postgresql, kafka, mqtt }: IntegrationTarget): string {
  if (postgresql) {
    const { host, port, database } = postgresql;
    return `${host.includes(":") ? `[${host}]` : host}:${port}/${database}`;
  }
  return kafka ? `${kafka.brokers.join(",")}/${kafka.topic}` : ((http ?? mqtt)?.url ?? "");
}
