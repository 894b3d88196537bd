import type { Call } from "./call.js";
import type { Transport } from "./transport.js";

/** The most items that the API puts into a page. */
const PAGE_ITEMS_MAX = 500;

/** One page of a list. */
export interface Page<T> {
  /** The items. A page may be empty and still have a cursor. */
  data: T[];
  /** Where the next page begins. The last page has none. */
  next_cursor?: string | null | undefined;
}

/** A list. Iterate over it with `for await`, and its pages are fetched as you need them. */
export class Pager<T, P extends Page<T> = Page<T>> implements AsyncIterable<T> {
  readonly #transport: Transport;
  readonly #call: Call;

  constructor(transport: Transport, call: Call) {
    this.#transport = transport;
    this.#call = call;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    for await (const page of this.pages()) yield* page.data;
  }

  /** All items. */
  toArray(): Promise<T[]> {
    return Array.fromAsync(this);
  }

  /** Only the page that the options `cursor` and `limit` name. */
  page(): Promise<P> {
    return this.#fetch(this.#call.query);
  }

  /** Each page. Without the option `limit`, they are as large as the API allows. */
  async *pages(): AsyncGenerator<P, void, undefined> {
    const query = { ...this.#call.query, limit: this.#call.query?.limit ?? PAGE_ITEMS_MAX };
    let cursor = this.#call.query?.cursor;
    do {
      const page = await this.#fetch({ ...query, cursor });
      cursor = page.next_cursor ?? undefined;
      yield page;
    } while (cursor !== undefined);
  }

  async #fetch(query: Call["query"] = {}): Promise<P> {
    const { data } = await this.#transport.send({ ...this.#call, query }, (exchange, body) => {
      const page = exchange.parse<P>(body);
      if (!Array.isArray(page.data)) throw exchange.unexpected("it is no page of a list");
      return { data: page };
    });
    return data;
  }
}
