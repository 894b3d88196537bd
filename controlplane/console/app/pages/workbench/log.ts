import type { Message } from "../../parts/message/message";
import { filterFault, filterLevels, hasWildcard, matches } from "../../parts/mqtt/topics";

export const ENTRIES_MAX = 1_000;
export const BYTES_MAX = 32 * 1024 * 1024;

/** A search looks at so much of each payload, since it runs again whenever messages arrive. */
const SEARCHED_BYTES_MAX = 4 * 1024;

export interface Entry {
  /** Counts up from 0. */
  id: number;
  at: number;
  direction: "received" | "sent";
  message: Message;
  /** Why a message that was sent was not accepted. */
  failure?: string;
}

/** The newest messages, in a ring that is bounded in entries and in bytes. */
export class MessageLog {
  readonly #slots: (Entry | undefined)[] = new Array(ENTRIES_MAX);
  #oldestId = 0;
  #nextId = 0;
  #bytes = 0;

  /** Returns the id of the new entry. */
  add(direction: Entry["direction"], message: Message): number {
    this.#bytes += weightOf(message);
    while (this.#count() === ENTRIES_MAX || (this.#bytes > BYTES_MAX && this.#count() > 0)) this.#dropOldest();
    const id = this.#nextId++;
    this.#slots[id % ENTRIES_MAX] = { id, at: Date.now(), direction, message };
    return id;
  }

  markFailed(id: number, failure: string): void {
    const entry = this.#slots[id % ENTRIES_MAX];
    if (entry?.id === id) this.#slots[id % ENTRIES_MAX] = { ...entry, failure };
  }

  clear(): void {
    while (this.#count() > 0) this.#dropOldest();
  }

  newestFirst(): Entry[] {
    const entries: Entry[] = [];
    for (let id = this.#nextId - 1; id >= this.#oldestId; id--) {
      const entry = this.#slots[id % ENTRIES_MAX];
      if (entry) entries.push(entry);
    }
    return entries;
  }

  #count(): number {
    return this.#nextId - this.#oldestId;
  }

  #dropOldest(): void {
    const slot = this.#oldestId++ % ENTRIES_MAX;
    const entry = this.#slots[slot];
    if (entry) this.#bytes -= weightOf(entry.message);
    this.#slots[slot] = undefined;
  }
}

/** About the bytes that a message has. Its properties can be as large as its payload. */
export function weightOf({ topic, payload, properties }: Message): number {
  const { contentType = "", responseTopic = "", correlationData = "", userProperties = [] } = properties;
  const fixed = topic.length + payload.length + contentType.length + responseTopic.length + correlationData.length;
  return userProperties.reduce((sum, { name, value }) => sum + name.length + value.length, fixed);
}

export function search(entries: readonly Entry[], text: string): readonly Entry[] {
  if (text === "") return entries;
  const isFound = messageMatcher(text);
  return entries.filter(({ message }) => isFound(message));
}

/** Finds the messages whose topic or payload has a text, in any case, or whose topic it matches as a filter. */
export function messageMatcher(text: string): (message: Message) => boolean {
  const filter = hasWildcard(text) && !filterFault(text) ? filterLevels(text) : undefined;
  if (filter) return ({ topic }) => matches(filter, topic.split("/"));
  const decoder = new TextDecoder();
  const lowered = text.toLowerCase();
  const has = (place: string): boolean => place.toLowerCase().includes(lowered);
  return ({ topic, payload }) => has(topic) || has(decoder.decode(payload.subarray(0, SEARCHED_BYTES_MAX)));
}
