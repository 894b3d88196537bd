import { type Call, checkedHeaders, encodeCall } from "./call.js";
import { InvalidArgumentError, TransportError } from "./errors.js";
import { Exchange, type Fetch } from "./exchange.js";
import {
  blamesServer,
  DEFAULT_RETRY,
  mayRepeat,
  pauseMsWithin,
  REPUBLISH_MS_MAX,
  type RetryPolicy,
  sleep,
} from "./retry.js";
import { hide } from "./secrets.js";

/** A successful response. */
export interface Result<T> {
  data: T;
  /** 202 means that a write is stored, but that not all nodes had it in time for `wait: "applied"`. */
  status: number;
  headers: Headers;
}

/** A successful response with a resource that can be changed. */
export interface Versioned<T> extends Result<T> {
  /** Pass it as `ifMatch`, and a write fails with status 412 if somebody has changed the resource since. */
  etag: string;
}

/** The options that both clients take. */
export interface TransportOptions {
  /** How long a call may take with all its attempts. Default 30,000. */
  timeoutMs?: number | undefined;
  retry?: Partial<RetryPolicy> | undefined;
  /** Further headers for each request. */
  headers?: Readonly<Record<string, string>> | undefined;
  /** Replaces the global `fetch`, for example to use a proxy or a client certificate. */
  fetch?: Fetch | undefined;
}

/** Where a client sends its requests, and as whom. */
export interface Servers {
  /** Without a slash at their end. */
  urls: readonly string[];
  headers: Readonly<Record<string, string | undefined>>;
  areNodes: boolean;
}

/** Sends calls, and repeats them where that is safe. It stays with one server until that fails. */
export class Transport {
  readonly timeoutMs: number;
  readonly retry: RetryPolicy;
  readonly #servers: Servers;
  readonly #headers: Record<string, string>;
  readonly #fetch: Fetch;
  #current = 0;

  constructor(servers: Servers, options: TransportOptions) {
    this.timeoutMs = options.timeoutMs ?? 30_000;
    this.retry = { ...DEFAULT_RETRY, ...options.retry };
    const { attempts, firstPauseMs, maxPauseMs } = this.retry;
    if (!(this.timeoutMs > 0 && attempts >= 1 && firstPauseMs >= 0 && maxPauseMs >= 0)) {
      throw new InvalidArgumentError("timeoutMs must be above 0, attempts at least 1, and pauses at least 0");
    }
    this.#servers = servers;
    this.#headers = checkedHeaders({ ...servers.headers, ...options.headers });
    this.#fetch = options.fetch ?? ((url, init) => fetch(url, init));
  }

  nothing(call: Call): Promise<Result<undefined>> {
    return this.send(call, () => ({ data: undefined }));
  }

  json<T>(call: Call): Promise<Result<T>> {
    return this.send(call, (exchange, body) => ({ data: exchange.parse<T>(body) }));
  }

  optional<T>(call: Call): Promise<Result<T | undefined>> {
    return this.send(call, (exchange, body) => ({ data: body === "" ? undefined : exchange.parse<T>(body) }));
  }

  versioned<T>(call: Call): Promise<Versioned<T>> {
    return this.send(call, (exchange, body) => {
      const etag = exchange.headers.get("etag");
      if (etag === null) throw exchange.unexpected("it has no ETag");
      return { data: exchange.parse<T>(body), etag };
    });
  }

  /** Makes a call whose response is read whole. */
  send<T>(call: Call, read: (exchange: Exchange, body: string) => T): Promise<T & Omit<Result<never>, "data">> {
    return this.open(call, async (exchange, deadline) => {
      const body = await exchange.readAll(deadline);
      exchange.close();
      const { status, headers } = exchange;
      const result = { ...read(exchange, body), status, headers };
      return headers.has("set-cookie") ? hide(result, new Set(["headers"])) : result;
    });
  }

  /** Makes a call. `begin` is part of each attempt; once it has returned, the exchange is the caller's to close. */
  async open<T>(call: Call, begin: (exchange: Exchange, deadline: number) => Promise<T>): Promise<T> {
    const { method, target, headers, body, isRepeatable } = encodeCall(call);
    const init = { method, body, headers: { ...this.#headers, ...headers } };
    const { urls, areNodes } = this.#servers;
    const deadline = performance.now() + this.timeoutMs + (call.waitMs ?? 0);
    let repeatUntil = deadline;
    let mayBeDone = false;
    for (let attempt = 1; ; attempt++) {
      const begun = performance.now();
      const server = this.#current;
      const exchange = new Exchange(`${urls[server]}${target}`, call.signal);
      try {
        await exchange.begin(this.#fetch, init, deadline);
        return await begin(exchange, deadline);
      } catch (error) {
        exchange.close();
        // Calls that fail together move on by one server, not by one each.
        if (blamesServer(error) && server === this.#current) this.#current = (server + 1) % urls.length;
        mayBeDone ||= !mayRepeat(error, { isRepeatable: false, isToNode: areNodes });
        if (mayBeDone && areNodes) repeatUntil = Math.min(repeatUntil, begun + REPUBLISH_MS_MAX);
        if (mayBeDone && error instanceof TransportError) Object.assign(error, { neverSent: false });
        const left = repeatUntil - performance.now();
        const pause = pauseMsWithin(left, this.retry, attempt, error);
        const isOver = attempt >= this.retry.attempts + urls.length - 1 || pause >= left;
        if (isOver || !mayRepeat(error, { isRepeatable, isToNode: areNodes })) throw error;
        await sleep(pause, call.signal);
      }
    }
  }
}
