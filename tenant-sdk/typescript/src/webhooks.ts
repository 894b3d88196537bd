import { Webhook, WebhookVerificationError } from "standardwebhooks";
import { isBytes } from "./builtins.js";
import { InvalidArgumentError, InvalidSignatureError } from "./errors.js";
import type { Event, IntegrationBatch, IntegrationMessage } from "./generated/models.js";
import { hide } from "./secrets.js";

/** The headers of a request, as `fetch` or `node:http` has them. */
export type WebhookHeaders = Headers | Readonly<Record<string, string | string[] | undefined>>;

/**
 * Verifies a request to an event webhook, and returns its events. An event may come twice, with the same `id`.
 *
 * @param secret The webhook's secret: `whsec_…`.
 * @param body The body as it has arrived, before any parsing.
 * @throws {InvalidSignatureError} Respond with 401.
 */
export function verifyEventWebhook(secret: string, headers: WebhookHeaders, body: string | Uint8Array): Event[] {
  const events = verify(secret, headers, body) as Event[] | Event;
  // A webhook with the format `single` gets an event without a list around it.
  return Array.isArray(events) ? events : [events];
}

/**
 * Verifies a request to a login webhook, as {@link verifyEventWebhook} does, and returns what the device has sent.
 */
export function verifyLoginWebhook(
  secret: string,
  headers: WebhookHeaders,
  body: string | Uint8Array,
): Record<string, unknown> {
  return hide(verify(secret, headers, body) as Record<string, unknown>, new Set(["password"]));
}

/**
 * Verifies a request of an HTTP integration, as {@link verifyEventWebhook} does, and returns its messages. A message may
 * come twice, with the same `id`.
 */
export function verifyIntegrationRequest(
  secret: string,
  headers: WebhookHeaders,
  body: string | Uint8Array,
): IntegrationMessage[] {
  const sent = verify(secret, headers, body) as IntegrationBatch | IntegrationMessage;
  // An integration with the format `single` sends a message without a batch around it.
  return "messages" in sent ? sent.messages : [sent];
}

function verify(secret: string, headers: WebhookHeaders, body: string | Uint8Array): unknown {
  if (typeof body !== "string" && !isBytes(body)) {
    throw new InvalidArgumentError("the signature covers the raw body, so pass its text or its bytes");
  }
  const pairs = Symbol.iterator in headers ? [...(headers as Headers)] : Object.entries(headers);
  const texts = Object.fromEntries(pairs.map(([name, value]) => [name, String(value ?? "")]));
  try {
    return webhook(secret).verify(body, texts);
  } catch (error) {
    if (!(error instanceof WebhookVerificationError)) throw error;
    throw new InvalidSignatureError(`the request is not authentic: ${error.message}`);
  }
}

function webhook(secret: string): Webhook {
  try {
    return new Webhook(secret);
  } catch {
    throw new InvalidArgumentError("the secret of a webhook is whsec_ and a key in Base64");
  }
}
