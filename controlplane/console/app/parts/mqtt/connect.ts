import type { IClientOptions, MqttClient } from "mqtt";
import { type Endpoint, type Login, mqttOptions } from "tessera-sdk";
import { startHeartbeat } from "./heartbeat";
import { isFailure, MqttRefusal } from "./reasons";

const CONNECT_TIMEOUT_MS = 20_000;

export interface ConnectOptions extends IClientOptions {
  /** Gets each client before it connects. A listener that is added later can miss the messages of a stored session. */
  prepare?: (client: MqttClient, endpoint: Endpoint) => void;
}

/**
 * The endpoints that a page with this protocol can use. A page on HTTPS may not open `ws`. One on plain HTTP prefers
 * it, since such an installation seldom has a certificate that the browser trusts.
 */
export function webSocketEndpoints(endpoints: readonly Endpoint[], protocol: string = location.protocol): Endpoint[] {
  const plain = protocol === "https:" ? [] : endpoints.filter(({ scheme }) => scheme === "ws");
  return plain.length > 0 ? plain : endpoints.filter(({ scheme }) => scheme === "wss");
}

/**
 * Connects with MQTT 5 to the first endpoint that responds. The client does not reconnect unless `options` say so.
 * The message of an error is a sentence for the user, and a refusal is an `MqttRefusal`.
 */
export async function connectMqtt(
  endpoints: readonly Endpoint[],
  login: Login,
  clientId: string,
  { prepare, ...options }: ConnectOptions = {},
): Promise<MqttClient> {
  const usable = webSocketEndpoints(endpoints);
  if (usable.length === 0) throw new Error("No usable WebSocket URL is configured.");
  const { default: mqtt } = await import("mqtt");
  for (const endpoint of usable) {
    const client = mqtt.connect({
      ...mqttOptions(endpoint, login, clientId),
      connectTimeout: CONNECT_TIMEOUT_MS,
      reconnectPeriod: 0,
      reconnectOnConnackError: false,
      // The default starts a worker from a blob, which the Content Security Policy forbids.
      timerVariant: "native",
      // The default allocates 65,536 buffers before the first packet is sent.
      writeCache: false,
      ...options,
    });
    client.on("connect", () => startHeartbeat(client));
    prepare?.(client, endpoint);
    const failure = await failureToConnect(client);
    if (!failure) return client;
    client.end(true);
    if (failure instanceof MqttRefusal) throw failure;
  }
  throw new Error(`The browser cannot reach ${usable.map(({ url }) => url).join(" or ")}.`);
}

function failureToConnect(client: MqttClient): Promise<Error | undefined> {
  return new Promise((resolve) => {
    client.once("connect", () => resolve(undefined));
    // The error that follows a refusal lacks its Reason String.
    client.once("packetreceive", (packet) => {
      if (packet.cmd !== "connack") return;
      const { reasonCode = 0, properties } = packet;
      if (isFailure(reasonCode)) resolve(new MqttRefusal(reasonCode, properties?.reasonString));
    });
    client.once("error", resolve);
    client.once("close", () => resolve(new Error("the connection has closed")));
  });
}
