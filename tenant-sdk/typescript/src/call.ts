import { encodeBody, timeText } from "./body.js";
import { isDate } from "./builtins.js";
import { InvalidArgumentError } from "./errors.js";

/** The options that every method takes. */
export interface CallOptions {
  /** Ends the call with the signal's reason. A write may have been done all the same. */
  signal?: AbortSignal | undefined;
}

type QueryValue = string | number | boolean | Date | undefined;

/** What a method asks of the server. */
export interface Call extends CallOptions {
  method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  path: readonly string[];
  query?: Readonly<Record<string, QueryValue>>;
  body?: object;
  ifMatch?: string | undefined;
  ifNoneMatch?: string | undefined;
  idempotencyKey?: string | undefined;
  accept?: string;
  lastEventId?: string | undefined;
  /** Whether it may be sent again when it is unknown whether it was done. */
  isRepeatable: boolean;
  /** How long the server may wait on purpose. This is added to the timeout. */
  waitMs?: number;
}

/** A call as it is sent in each attempt. */
export interface EncodedCall {
  method: string;
  /** The path and the query. */
  target: string;
  headers: Record<string, string>;
  body: string | null;
  isRepeatable: boolean;
}

export function encodeCall(call: Call): EncodedCall {
  const needsKey = call.method === "POST" && call.isRepeatable;
  const mediaType = call.method === "PATCH" ? "application/merge-patch+json" : "application/json";
  return {
    method: call.method,
    target: `/${call.path.map(encodeSegment).join("/")}${encodeQuery(call.query ?? {})}`,
    headers: checkedHeaders({
      accept: call.accept ?? "application/json",
      "content-type": call.body === undefined ? undefined : mediaType,
      "if-match": call.ifMatch,
      "if-none-match": call.ifNoneMatch,
      "idempotency-key": call.idempotencyKey ?? (needsKey ? randomKey() : undefined),
      "last-event-id": call.lastEventId,
    }),
    body: call.body === undefined ? null : encodeBody(call.body),
    // The first attempt of a conditional write may itself have changed the ETag.
    isRepeatable: call.isRepeatable && call.ifMatch === undefined && call.ifNoneMatch === undefined,
  };
}

/** The headers that have a value. An error does not show the value, as that of `fetch` would: it may be a secret. */
export function checkedHeaders(headers: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const checked: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    if (!/^[!-~]([ -~]*[!-~])?$/.test(value)) {
      throw new InvalidArgumentError(`the header ${name} must be printable ASCII, with no space at either end`);
    }
    checked[name.toLowerCase()] = value;
  }
  return checked;
}

/** Reads an address. An error does not show it, because it may have a password. */
export function parseUrl(text: string, schemes: readonly string[]): URL {
  try {
    const url = new URL(text);
    const hasMore = url.username || url.password || url.search || url.hash;
    if (schemes.includes(url.protocol.slice(0, -1)) && url.hostname && !hasMore) return url;
  } catch {
    // The error below says more.
  }
  throw new InvalidArgumentError(
    `a URL needs a host and one of the schemes ${schemes.join(", ")}, and may have no login, query or fragment`,
  );
}

/**
 * Encoding does not protect a name: `fetch` resolves `%2E%2E` like `..`, and some proxies decode slashes, merge them,
 * or cut off what follows a semicolon.
 */
function encodeSegment(name: string): string {
  if (typeof name !== "string" || name.split(/[/\\]/).some((part) => /^\.{0,2}(;|$)/.test(part))) {
    throw new InvalidArgumentError(
      `${JSON.stringify(name)} is no valid name: as a part of a path it could lead to another resource`,
    );
  }
  return encodeText(name);
}

function encodeQuery(query: Readonly<Record<string, QueryValue>>): string {
  const pairs = Object.entries(query)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${encodeText(isDate(value) ? timeText(name, value) : String(value))}`);
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

/** Percent-encodes all but the unreserved characters of RFC 3986. */
function encodeText(text: string): string {
  if (/\p{Surrogate}/u.test(text)) throw new InvalidArgumentError(`${JSON.stringify(text)} is no valid Unicode`);
  return encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** Not `randomUUID`, which a browser withholds from a page that is served without TLS. */
function randomKey(): string {
  return crypto.getRandomValues(new Uint8Array(16)).toHex();
}
