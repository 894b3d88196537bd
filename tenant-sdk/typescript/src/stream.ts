import type { Call, CallOptions } from "./call.js";
import { TransportError } from "./errors.js";
import type { Exchange } from "./exchange.js";
import { FRAME_LENGTH_MAX, type Frame, FrameParser } from "./frames.js";
import { mayRepeat, pauseMs, sleep } from "./retry.js";
import type { Transport } from "./transport.js";

/** The server sends a heartbeat every 15 seconds. */
const SILENCE_MS_MAX = 45_000;

/** The options of a stream that resumes. */
export interface ResumeOptions extends CallOptions {
  /** The stream begins after this position, which is the `lastEventId` of an earlier one. */
  lastEventId?: string | undefined;
}

/**
 * An open stream. Iterate over it once with `for await`; leaving the loop closes it.
 *
 * A stream that can resume does so by itself, for as long as its failures are temporary, and misses no item.
 */
export class EventStream<T> implements AsyncIterable<T> {
  readonly #transport: Transport;
  readonly #call: Call;
  readonly #isResumable: boolean;
  readonly #ended = new AbortController();
  #lastEventId: string | undefined;
  #connection: Connection | undefined;

  /** Without `resumption`, the stream cannot resume. */
  static async open<T>(transport: Transport, call: Call, resumption?: ResumeOptions): Promise<EventStream<T>> {
    call.signal?.throwIfAborted();
    const stream = new EventStream<T>(transport, call, resumption);
    try {
      await stream.#connect();
    } catch (error) {
      stream.close();
      throw error;
    }
    return stream;
  }

  private constructor(transport: Transport, call: Call, resumption: ResumeOptions | undefined) {
    this.#transport = transport;
    this.#call = call;
    this.#isResumable = resumption !== undefined;
    this.#lastEventId = resumption?.lastEventId;
    call.signal?.addEventListener("abort", this.#end);
  }

  /** The position after the item that you got last. Store it when you have handled that item. */
  get lastEventId(): string | undefined {
    return this.#lastEventId;
  }

  /** Closes the stream. A loop over it ends without an error. */
  close(): void {
    this.#end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    try {
      yield* this.#items();
    } catch (error) {
      if (!this.#ended.signal.aborted || this.#call.signal?.aborted) throw error;
    } finally {
      this.close();
    }
  }

  async *#items(): AsyncGenerator<T, void, undefined> {
    for (let failures = 0; ;) {
      try {
        const connection = this.#connection ?? (await this.#connect());
        const { id, event, data } = await connection.next();
        this.#ended.signal.throwIfAborted();
        if (event === "end") return;
        if (event === "problem") throw connection.exchange.refusal(data ?? "");
        const item = event === undefined && data !== undefined ? connection.exchange.parse<T>(data) : undefined;
        this.#lastEventId = id || this.#lastEventId;
        if (item === undefined) continue;
        failures = 0;
        yield item;
      } catch (error) {
        this.#connection?.exchange.close();
        this.#connection = undefined;
        if (!this.#isResumable || !mayRepeat(error, { isRepeatable: true, isToNode: false })) throw error;
        failures += 1;
        await sleep(pauseMs(this.#transport.retry, failures, error), this.#ended.signal);
      }
    }
  }

  async #connect(): Promise<Connection> {
    const { signal } = this.#ended;
    const call = { ...this.#call, accept: "text/event-stream", lastEventId: this.#lastEventId, signal };
    this.#connection = await this.#transport.open(call, async (exchange, deadline) => {
      if (!exchange.headers.get("content-type")?.startsWith("text/event-stream")) {
        throw exchange.unexpected("it is no stream of events");
      }
      const connection = new Connection(exchange);
      // The first frame has the position. Without that, a break would lose the events until the next connection.
      if (this.#isResumable) {
        const first = await connection.peek(deadline);
        if (first.data === undefined) this.#lastEventId = first.id || this.#lastEventId;
      }
      return connection;
    });
    return this.#connection;
  }

  readonly #end = (): void => {
    this.#call.signal?.removeEventListener("abort", this.#end);
    this.#ended.abort(this.#call.signal?.reason);
  };
}

/** The frames of one response. */
class Connection {
  readonly exchange: Exchange;
  readonly #parser = new FrameParser();
  #frames: Frame[] = [];

  constructor(exchange: Exchange) {
    this.exchange = exchange;
  }

  async next(): Promise<Frame> {
    const frame = await this.peek(performance.now() + SILENCE_MS_MAX);
    this.#frames.shift();
    return frame;
  }

  async peek(deadline: number): Promise<Frame> {
    while (this.#frames[0] === undefined) {
      if (this.#parser.isOverfull) throw this.exchange.unexpected(`an event is longer than ${FRAME_LENGTH_MAX}`);
      const part = await this.exchange.read(deadline);
      if (!part) throw new TransportError(this.exchange.url, "the stream has stopped before its end");
      this.#frames = this.#parser.push(part);
    }
    return this.#frames[0];
  }
}
