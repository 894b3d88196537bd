import { type WithPayload, withBase64 } from "./body.js";
import { type Call, type CallOptions, parseUrl } from "./call.js";
import { InvalidArgumentError } from "./errors.js";
import type {
  BatchResults,
  Endpoint,
  NewMessage,
  NewRequest,
  PublishResult,
  ReceivedMessage,
  RetainedPatch,
} from "./generated/models.js";
import { type Login, usernameAndPassword } from "./login.js";
import { type Result, Transport, type TransportOptions } from "./transport.js";

/** The longest time that a node waits for a device's response. */
const REQUEST_WAIT_MS_MAX = 30_000;

export interface MessageClientOptions extends TransportOptions {
  /** The nodes: their URLs, or the list of `getEndpoints`, of which those that take HTTP are used. */
  endpoints: readonly (Endpoint | string)[];
  /** Leave it out only if your `fetch` presents a client certificate. */
  login?: Login | { token: string } | undefined;
}

export interface PublishOptions extends CallOptions {
  /** Only for QoS 2: within a minute, the same messages with the same key are delivered once. By default it is random. */
  idempotencyKey?: string | undefined;
}

/**
 * Sends messages to the nodes over HTTP, with the login, the policy and the limits of an MQTT client. It needs no
 * control plane. If a node fails, it goes on with the next one.
 */
export class MessageClient {
  readonly #transport: Transport;

  constructor(options: MessageClientOptions) {
    const urls = options.endpoints.flatMap(httpUrl);
    if (urls.length === 0) throw new InvalidArgumentError("none of the endpoints takes HTTP");
    const headers = { authorization: options.login && authorization(options.login) };
    this.#transport = new Transport({ urls, headers, areNodes: true }, options);
  }

  /**
   * Publishes a message, by default with QoS 1. With QoS 0 or 1, it is sent again only if it surely was not published.
   * With QoS 2, it is sent again after any temporary failure, and is delivered once.
   */
  publish(message: WithPayload<NewMessage>, options: PublishOptions = {}): Promise<Result<PublishResult>> {
    return this.#transport.json(publishing(["v1", "messages"], message, [message], options));
  }

  /** Publishes up to 100 messages in order. Each has its own result, so look at all of them. */
  publishBatch(
    messages: readonly WithPayload<NewMessage>[],
    options: PublishOptions = {},
  ): Promise<Result<BatchResults>> {
    const body = { messages: messages.map(withBase64) };
    return this.#transport.json(publishing(["v1", "messages", "batch"], body, messages, options));
  }

  /**
   * Publishes a message and returns the device's response. It fails with the code `no_receivers` if nobody subscribes,
   * and with `no_response` after `timeout_seconds`.
   */
  request(request: WithPayload<NewRequest>, options: CallOptions = {}): Promise<Result<ReceivedMessage>> {
    return this.#transport.json({
      method: "POST",
      path: ["v1", "requests"],
      body: request,
      isRepeatable: false,
      waitMs: REQUEST_WAIT_MS_MAX,
      signal: options.signal,
    });
  }

  /** Merges a JSON object into the retained message of a topic. Writers of different members lose no update. */
  mergeRetained(topic: string, patch: RetainedPatch, options: CallOptions = {}): Promise<Result<PublishResult>> {
    return this.#transport.json({
      method: "PATCH",
      path: ["v1", "retained"],
      query: { topic },
      body: patch,
      isRepeatable: true,
      signal: options.signal,
    });
  }
}

/** The payload of a message as bytes, whether it has come as text or in Base64. */
export function payloadBytes(message: Pick<NewMessage, "payload" | "payload_base64">): Uint8Array {
  const { payload, payload_base64: base64 } = message;
  return typeof base64 === "string" ? Uint8Array.fromBase64(base64) : new TextEncoder().encode(payload ?? "");
}

function publishing(
  path: string[],
  body: object,
  messages: readonly Pick<NewMessage, "qos">[],
  { idempotencyKey, signal }: PublishOptions,
): Call {
  return { method: "POST", path, body, idempotencyKey, isRepeatable: messages.some(({ qos }) => qos === 2), signal };
}

/** A port for MQTT over WebSocket also takes HTTP. */
function httpUrl(endpoint: Endpoint | string): string[] {
  if (typeof endpoint !== "string") return endpoint.http_url ? httpUrl(endpoint.http_url) : [];
  const url = parseUrl(endpoint, ["https", "http", "wss", "ws"]);
  return [url.origin.replace(/^ws/, "http") + url.pathname.replace(/(\/mqtt)?\/*$/, "")];
}

function authorization(login: Login | { token: string }): string {
  if ("token" in login) return `Bearer ${login.token}`;
  const { username, password } = usernameAndPassword(login);
  if (username.includes(":")) throw new InvalidArgumentError("a user name with a colon cannot log in over HTTP");
  return `Basic ${new TextEncoder().encode(`${username}:${password}`).toBase64()}`;
}
