import type { MqttClient } from "mqtt";
import { InvalidField } from "../../api/failure";
import { Store } from "../../api/store";
import type { Qos } from "../../parts/message/message";
import { MqttRefusal } from "../../parts/mqtt/reasons";
import { filterFault, filterLevels, matches } from "../../parts/mqtt/topics";
import { subscribe } from "./packets";

/** Each message is compared with all of them. */
export const SUBSCRIPTIONS_MAX = 50;

export interface Wish {
  filter: string;
  qos: Qos;
}

export interface Subscription extends Wish {
  levels: readonly string[];
  /** What the server has last said. */
  answer?: { granted: Qos } | { refusal: string };
}

/** The subscriptions that the user wants. They outlast a connection, and are made again on each new one. */
export class Subscriptions {
  readonly list: Store<readonly Subscription[]>;

  constructor(wishes: readonly Wish[]) {
    this.list = new Store<readonly Subscription[]>(wishes.map(unanswered));
  }

  /** Adds one, or changes its QoS. With a client, it returns when the server has answered. */
  async add(wish: Wish, client: MqttClient | undefined): Promise<void> {
    const all = this.list.get();
    const index = all.findIndex(({ filter }) => filter === wish.filter);
    const isFull = index < 0 && all.length >= SUBSCRIPTIONS_MAX;
    const fault = isFull
      ? `The web client supports up to ${SUBSCRIPTIONS_MAX} subscriptions.`
      : filterFault(wish.filter);
    if (fault) throw new InvalidField("/filter", fault);
    const added = unanswered(wish);
    this.list.set(index < 0 ? [...all, added] : all.with(index, added));
    if (client) await this.#ask(client, added, true);
  }

  remove(filter: string, client: MqttClient | undefined): void {
    this.list.set(this.list.get().filter((other) => other.filter !== filter));
    client?.unsubscribe(filter, () => {});
  }

  /** Changes what the next connection asks for. */
  replace(wishes: readonly Wish[]): void {
    this.list.set(wishes.map(unanswered));
  }

  /** Makes all of them on a new connection. */
  restore(client: MqttClient, wantsRetained: boolean): void {
    this.list.set(this.list.get().map(unanswered));
    for (const subscription of this.list.get()) void this.#ask(client, subscription, wantsRetained);
  }

  answerTo(filter: string): Subscription["answer"] {
    return this.list.get().find((other) => other.filter === filter)?.answer;
  }

  /** The filters that a message with this topic counts for. */
  matching(topic: string): string[] {
    const topicLevels = topic.split("/");
    return this.list
      .get()
      .filter(({ levels, answer }) => !(answer && "refusal" in answer) && matches(levels, topicLevels))
      .map(({ filter }) => filter);
  }

  async #ask(client: MqttClient, asked: Subscription, wantsRetained: boolean): Promise<void> {
    const answer = await subscribe(client, asked.filter, asked.qos, wantsRetained).then(
      (granted) => ({ granted }),
      // Any other error is the end of the connection, and the next one asks again.
      (error: unknown) => (error instanceof MqttRefusal ? { refusal: error.message } : undefined),
    );
    this.list.set(this.list.get().map((one) => (one === asked ? { ...asked, answer } : one)));
  }
}

function unanswered({ filter, qos }: Wish): Subscription {
  return { filter, qos, levels: filterLevels(filter) };
}
