import { parseUrl } from "./call.js";
import { InvalidArgumentError } from "./errors.js";
import type { Endpoint } from "./generated/models.js";
import { type Login, usernameAndPassword } from "./login.js";
import { hide } from "./secrets.js";

const DEFAULT_PORTS = { mqtts: 8883, mqtt: 1883, wss: 443, ws: 80 };

export interface MqttServer {
  protocol: keyof typeof DEFAULT_PORTS;
  host: string;
  port: number;
}

/** What `connect` and `connectAsync` of MQTT.js take. */
export interface MqttOptions extends MqttServer {
  /** The servers that are tried in turn. */
  servers: MqttServer[];
  /** The path of a WebSocket. */
  path?: string;
  protocolVersion: 5;
  username: string;
  password: string;
  clientId?: string;
  /** A refusal may be temporary, such as one at a limit. */
  reconnectOnConnackError: true;
}

/**
 * The options with which MQTT.js connects to Tessera. Add your own, such as `ca` or `will`, by spreading them.
 *
 * @param endpoints One URL or item of `getEndpoints`, or several with the same scheme, which are tried in turn.
 * @param clientId Without one, MQTT.js makes a random one.
 */
export function mqttOptions(
  endpoints: Endpoint | string | readonly (Endpoint | string)[],
  login: Login,
  clientId?: string,
): MqttOptions {
  const texts = [endpoints].flat().map((endpoint) => (typeof endpoint === "string" ? endpoint : endpoint.url));
  const urls = texts.map((text) => parseUrl(text, Object.keys(DEFAULT_PORTS)));
  const [first] = urls;
  // Else a failure could send the secret over a connection without TLS.
  if (!first || urls.some((url) => url.protocol !== first.protocol)) {
    throw new InvalidArgumentError("give one endpoint, or several with the same scheme");
  }
  const options: MqttOptions = {
    ...server(first),
    servers: urls.map(server),
    ...(isWebSocket(first) && { path: first.pathname === "/" ? "/mqtt" : first.pathname }),
    protocolVersion: 5,
    ...usernameAndPassword(login),
    ...(clientId !== undefined && { clientId }),
    reconnectOnConnackError: true,
  };
  return hide(options, new Set(["password"]));
}

function server(url: URL): MqttServer {
  const protocol = url.protocol.slice(0, -1) as MqttServer["protocol"];
  // MQTT.js puts the host of a WebSocket into a URL, where an IPv6 address keeps its brackets.
  const host = isWebSocket(url) ? url.hostname : url.hostname.replace(/^\[(.*)\]$/, "$1");
  return { protocol, host, port: url.port ? Number(url.port) : DEFAULT_PORTS[protocol] };
}

function isWebSocket(url: URL): boolean {
  return url.protocol.startsWith("ws");
}
