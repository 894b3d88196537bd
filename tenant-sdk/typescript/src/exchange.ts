import { isError } from "./builtins.js";
import { ApiError, TransportError, UnexpectedResponseError } from "./errors.js";
import type { Problem } from "./generated/models.js";
import { TIMER_MS_MAX } from "./retry.js";
import { parseHidingSecrets } from "./secrets.js";

/** The largest body that is read whole. The largest page of the API is far smaller. */
const BODY_BYTES_MAX = 16 << 20;

/** The part of `fetch` that this package uses. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** One request and its response. All deadlines are times of `performance.now()`. */
export class Exchange {
  readonly url: string;
  status = 0;
  headers: Headers = new Headers();
  readonly #signal: AbortSignal | undefined;
  readonly #controller = new AbortController();
  #reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  /** Fails the step that is being waited for. */
  #interrupt: ((reason: unknown) => void) | undefined;

  constructor(url: string, signal: AbortSignal | undefined) {
    this.url = url;
    this.#signal = signal;
    signal?.addEventListener("abort", this.close);
  }

  /** Returns when a successful response begins, and throws what any other one says. */
  async begin(fetch: Fetch, init: RequestInit, deadline: number): Promise<void> {
    // A redirect would carry the login to wherever it points.
    const options: RequestInit = { ...init, redirect: "manual", signal: this.#controller.signal };
    const response = await this.#before(deadline, () => fetch(this.url, options));
    this.status = response.status;
    this.headers = response.headers;
    this.#reader = response.body?.getReader();
    if (!response.ok) throw this.refusal(await this.readAll(deadline));
  }

  /** The next part of the body, or `undefined` at its end. */
  read(deadline: number): Promise<Uint8Array | undefined> {
    return this.#before(deadline, async () => (await this.#reader?.read())?.value);
  }

  async readAll(deadline: number): Promise<string> {
    const decoder = new TextDecoder();
    let text = "";
    let bytes = 0;
    for (let part = await this.read(deadline); part; part = await this.read(deadline)) {
      bytes += part.length;
      if (bytes > BODY_BYTES_MAX) throw this.unexpected(`its body has more than ${BODY_BYTES_MAX} bytes`);
      text += decoder.decode(part, { stream: true });
    }
    return text + decoder.decode();
  }

  /** The object that a body or an event holds. */
  parse<T>(text: string): T {
    const value = parseObject(text);
    if (value === undefined) throw this.unexpected("it is no JSON object");
    return value as T;
  }

  /** The error for what should be a problem document. */
  refusal(text: string): ApiError | UnexpectedResponseError {
    const problem: Partial<Problem> = parseObject(text) ?? {};
    const texts = [problem.code, problem.detail, problem.request_id];
    const hasMembers = typeof problem.status === "number" && texts.every((text) => typeof text === "string");
    if (!hasMembers) return this.unexpected("it is no problem document");
    const seconds = this.headers.get("retry-after") ?? "";
    return new ApiError(problem as Problem, /^\d+$/.test(seconds) ? Number(seconds) : undefined);
  }

  unexpected(reason: string): UnexpectedResponseError {
    return new UnexpectedResponseError(this.url, this.status, reason);
  }

  readonly close = (): void => {
    this.#signal?.removeEventListener("abort", this.close);
    this.#interrupt?.(this.#signal?.reason);
    // Aborting a response that was read to its end would cost the connection, and cancelling it does nothing.
    if (this.#reader) this.#reader.cancel().catch(() => undefined);
    else if (this.status === 0) this.#controller.abort();
  };

  async #before<T>(deadline: number, step: () => Promise<T>): Promise<T> {
    this.#signal?.throwIfAborted();
    const left = Math.min(Math.max(deadline - performance.now(), 0), TIMER_MS_MAX);
    const timer = setTimeout(() => this.#interrupt?.(new Error("timed out")), left);
    try {
      return await new Promise<T>((resolve, reject) => {
        this.#interrupt = reject;
        step().then(resolve, reject);
      });
    } catch (cause) {
      this.#signal?.throwIfAborted();
      throw transportError(this.url, cause);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** The error of `JSON.parse` is dropped, because it quotes the text, which may have a secret. */
function parseObject(text: string): object | undefined {
  try {
    const value = parseHidingSecrets(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function transportError(url: string, cause: unknown): TransportError {
  // The outer errors say only "fetch failed". A host with several addresses has an error for each.
  let inner = cause;
  while (isError(inner) && isError(inner.cause)) inner = inner.cause;
  const { errors }: { errors?: unknown } = Object(inner);
  const causes: unknown[] = Array.isArray(errors) ? errors : [inner];
  const reason = causes.map((one) => (isError(one) ? one.message : String(one))).join("; ");
  return new TransportError(url, reason, { cause, neverSent: causes.length > 0 && causes.every(isFailureToConnect) });
}

function isFailureToConnect(error: unknown): boolean {
  const { syscall, code }: { syscall?: unknown; code?: unknown } = Object(error);
  return syscall === "connect" || syscall === "getaddrinfo" || code === "UND_ERR_CONNECT_TIMEOUT";
}
