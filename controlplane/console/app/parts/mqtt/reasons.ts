import { sentence, visible } from "../../format/text";

/** What the reason codes of MQTT 5 mean, whichever packet has them. */
const REASONS: ReadonlyMap<number, string> = new Map([
  [0x00, "The server has ended the connection"],
  [0x80, "The server gave no reason"],
  [0x81, "The packet was malformed"],
  [0x82, "The packet broke a rule of MQTT"],
  [0x83, "The server does not accept this packet"],
  [0x84, "The server does not speak this version of MQTT"],
  [0x85, "The client identifier is not valid, or its session belongs to another login"],
  [0x86, "The user name or the password is wrong"],
  [0x87, "The server does not allow this"],
  [0x88, "The server is not available"],
  [0x89, "The server is busy"],
  [0x8a, "This client is banned"],
  [0x8b, "The node is shutting down"],
  [0x8c, "The server does not know this way to log in"],
  [0x8d, "The server has heard nothing from this client for too long"],
  [0x8e, "Another connection with the same client identifier has taken the session over"],
  [0x8f, "The topic filter is not valid"],
  [0x90, "The topic is not valid"],
  [0x91, "The packet identifier is in use"],
  [0x92, "The packet identifier is not known"],
  [0x93, "Too many messages were waiting for their acknowledgement"],
  [0x94, "The topic alias is not valid"],
  [0x95, "The packet is larger than the tenant's limit"],
  [0x96, "Messages were sent faster than the tenant's limit"],
  [0x97, "A limit of the tenant is reached"],
  [0x98, "An administrator has ended the connection"],
  [0x99, "The payload is marked as UTF-8, but is not"],
  [0x9a, "Retained messages are turned off for this tenant"],
  [0x9b, "This QoS is above the tenant's maximum"],
  [0x9c, "The node asks its clients to use another one"],
  [0x9d, "The server has moved"],
  [0x9e, "Shared subscriptions are turned off for this tenant"],
  [0x9f, "Clients connect faster than the tenant's limit"],
  [0xa0, "The login has expired"],
  [0xa1, "Subscription identifiers are turned off for this tenant"],
  [0xa2, "Wildcards are turned off for this tenant"],
]);

/** "This client is banned (0x8A)." */
export function describeReason(code: number): string {
  const hex = code.toString(16).toUpperCase().padStart(2, "0");
  return `${REASONS.get(code) ?? "The server gave an unknown reason"} (0x${hex}).`;
}

/** The server has refused a connection, a subscription or a message, or has ended a connection. */
export class MqttRefusal extends Error {
  readonly code: number;

  /** @param detail The packet's Reason String. */
  constructor(code: number, detail?: string) {
    super(detail ? `${describeReason(code)} ${sentence(visible(detail))}` : describeReason(code));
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
