import type { Call } from "./call.js";
import type { Transport } from "./transport.js";

/** A text of any length, such as a CSV file. Iterate over its bytes with `for await`, or read it whole. */
export class Download implements AsyncIterable<Uint8Array> {
  readonly #transport: Transport;
  readonly #call: Call;

  constructor(transport: Transport, call: Call) {
    this.#transport = transport;
    this.#call = { ...call, accept: "*/*" };
  }

  /** Each part may take as long as the client's timeout. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    const exchange = await this.#transport.open(this.#call, async (exchange) => exchange);
    const read = (): Promise<Uint8Array | undefined> => exchange.read(performance.now() + this.#transport.timeoutMs);
    try {
      for (let part = await read(); part; part = await read()) yield part;
    } finally {
      exchange.close();
    }
  }

  async text(): Promise<string> {
    const decoder = new TextDecoder();
    let text = "";
    for await (const part of this) text += decoder.decode(part, { stream: true });
    return text + decoder.decode();
  }
}
