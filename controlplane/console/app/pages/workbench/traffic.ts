import { paused } from "../../api/pause";
import { Store } from "../../api/store";
import type { Message } from "../../parts/message/message";
import { type Entry, MessageLog } from "./log";

/** The page shows what has arrived at this interval, however much that is. */
export const SHOW_MS = 250;

/** The rate is the average over so many intervals. */
const RATE_INTERVALS = 8;

export interface Snapshot {
  /** The newest first. */
  entries: readonly Entry[];
  received: number;
  sent: number;
  perSecond: number;
  /** How many of the received messages each subscription's filter has matched. */
  counts: ReadonlyMap<string, number>;
  /** How often it was cleared. */
  clears: number;
}

/** Counts and keeps messages outside of React, which sees only a snapshot from time to time. */
export class Traffic {
  readonly snapshot = new Store<Snapshot>({
    entries: [],
    received: 0,
    sent: 0,
    perSecond: 0,
    counts: new Map(),
    clears: 0,
  });
  readonly #log = new MessageLog();
  readonly #counts = new Map<string, number>();
  #samples: { at: number; received: number }[] = [];
  #received = 0;
  #sent = 0;
  #clears = 0;
  #hasChanged = false;

  /** @param filters Those of the subscriptions that match it. */
  addReceived(message: Message, filters: readonly string[]): void {
    for (const filter of filters) this.#counts.set(filter, (this.#counts.get(filter) ?? 0) + 1);
    this.#log.add("received", message);
    this.#received++;
    this.#hasChanged = true;
  }

  /** Returns a function that marks the message as failed. */
  addSent(message: Message): (failure: string) => void {
    const id = this.#log.add("sent", message);
    this.#sent++;
    this.#hasChanged = true;
    return (failure) => {
      this.#log.markFailed(id, failure);
      this.#hasChanged = true;
    };
  }

  forgetCount(filter: string): void {
    this.#counts.delete(filter);
    this.#hasChanged = true;
  }

  clear(): void {
    this.#log.clear();
    this.#counts.clear();
    this.#samples = [];
    this.#received = 0;
    this.#sent = 0;
    this.#clears++;
    this.#show(0);
  }

  /** Call this every `SHOW_MS`. During a pause, messages are still counted and kept. */
  tick(now: number): void {
    const [first] = this.#samples;
    const perSecond = first && now > first.at ? ((this.#received - first.received) * 1000) / (now - first.at) : 0;
    this.#samples = [...this.#samples, { at: now, received: this.#received }].slice(-RATE_INTERVALS);
    const rounded = Math.round(perSecond);
    if (!paused.get() && (this.#hasChanged || rounded !== this.snapshot.get().perSecond)) this.#show(rounded);
  }

  #show(perSecond: number): void {
    this.#hasChanged = false;
    this.snapshot.set({
      entries: this.#log.newestFirst(),
      received: this.#received,
      sent: this.#sent,
      perSecond,
      counts: new Map(this.#counts),
      clears: this.#clears,
    });
  }
}
