import { sentence, visible } from "../../format/text";

/** The broker also uses it for a suspended tenant. Only its Reason String tells which is meant. */
const BANNED = 0x8a;

/** What the reason codes of MQTT 5 mean, whichever packet has them. */
const REASONS: ReadonlyMap<number, string> = new Map([
  [0x00, "The broker closed the connection"],
  [0x80, "Unspecified error"],
  [0x81, "Malformed packet"],
  [0x82, "Protocol error"],
  [0x83, "The broker rejected the packet"],
  [0x84, "Unsupported MQTT version"],
  [0x85, "The client ID is not valid, or its session belongs to another login"],
  [0x86, "Incorrect username or password"],
  [0x87, "Not authorized"],
  [0x88, "The broker is unavailable"],
  [0x89, "The broker is busy"],
  [BANNED, "This client is banned, or its tenant is suspended"],
  [0x8b, "The broker is shutting down"],
  [0x8c, "Unsupported authentication method"],
  [0x8d, "Keep-alive timeout"],
  [0x8e, "Another connection with the same client ID took over the session"],
  [0x8f, "The topic filter is not valid"],
  [0x90, "The topic is not valid"],
  [0x91, "The packet identifier is in use"],
  [0x92, "The packet identifier is not known"],
  [0x93, "Too many unacknowledged messages"],
  [0x94, "The topic alias is not valid"],
  [0x95, "The packet is larger than the tenant's limit"],
  [0x96, "Messages were sent faster than the tenant's limit"],
  [0x97, "A tenant limit was reached"],
  [0x98, "Disconnected by an administrator"],
  [0x99, "The payload is marked as UTF-8, but is not"],
  [0x9a, "Retained messages are turned off for this tenant"],
  [0x9b, "This QoS is above the tenant's maximum"],
  [0x9c, "The broker asked the client to use another server"],
  [0x9d, "The server has moved"],
  [0x9e, "Shared subscriptions are turned off for this tenant"],
  [0x9f, "Connection rate limit exceeded"],
  [0xa0, "The login has expired"],
  [0xa1, "Subscription identifiers are turned off for this tenant"],
  [0xa2, "Wildcards are turned off for this tenant"],
]);

/** "Not authorized." Only a code that has no words is shown as a number. */
export function describeReason(code: number): string {
  return `${REASONS.get(code) ?? `Unknown reason code ${code}`}.`;
}

/** The server has refused a connection, a subscription or a message, or has ended a connection. */
export class MqttRefusal extends Error {
  readonly code: number;

  /** @param detail The packet's Reason String. */
  constructor(code: number, detail?: string) {
    const words = [(code !== BANNED || !detail) && describeReason(code), detail && sentence(visible(detail))];
    super(words.filter(Boolean).join(" "));
    this.code = code;
  }
}

/** Whether a reason code tells of a failure. */
export function isFailure(code: number): boolean {
  return code >= 0x80;
}

/** Puts an error of MQTT.js into words, if it has a reason code. */
export function withReason(error: Error): Error {
  if (error instanceof MqttRefusal) return error;
  return "code" in error && typeof error.code === "number" ? new MqttRefusal(error.code) : error;
}
