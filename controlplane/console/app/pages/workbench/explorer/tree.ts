import type { Message } from "../../../parts/message/message";
import { type Allowance, History } from "./history";
import { RateMeter } from "./rate";

/** Topics and the levels above them. With 1 KiB for each, they and the watched topics fit into `BYTES_MAX`. */
export const NODES_MAX = 50_000;
export const BYTES_MAX = 64 * 1024 * 1024;

export const USUAL: Allowance = { messages: 10, bytes: 1024 * 1024 };
/** The topics that the user has selected last keep enough for a chart. */
export const WATCHED: Allowance = { messages: 600, bytes: 2 * 1024 * 1024 };
const WATCHED_TOPICS_MAX = 5;

const alphabet = new Intl.Collator("en", { numeric: true });

/** One level of a topic. Its counts and its rate include all that lies below it. */
export class TopicNode {
  readonly topic: string;
  readonly name: string;
  readonly parent: TopicNode | undefined;
  /** In natural order: `pump-2` comes before `pump-10`. */
  readonly children: TopicNode[] = [];
  readonly history = new History();
  readonly rate = new RateMeter();
  messageCount = 0;
  topicCount = 0;

  constructor(topic: string, parent?: TopicNode) {
    this.topic = topic;
    this.name = topic.slice(topic.lastIndexOf("/") + 1);
    this.parent = parent;
  }
}

/** All topics that were seen, with their last messages, in bounded memory. */
export class LiveTree {
  readonly root = new TopicNode("");
  bytes = 0;
  /** Messages that were left out because the tree had no room for their topics. */
  skipped = 0;
  readonly #nodes = new Map<string, TopicNode>();
  #allowance = USUAL;
  #watched: string[] = [];

  /** Whether topics keep less than usual, because memory has run out. */
  get isTrimmed(): boolean {
    return this.#allowance !== USUAL;
  }

  find(topic: string): TopicNode | undefined {
    return this.#nodes.get(topic);
  }

  add(message: Message, now: number): void {
    const node = this.#findOrCreate(message.topic, 1);
    if (!node) {
      this.skipped++;
      return;
    }
    const { history } = node;
    if (history.isRepeatedBy(message)) return;
    const isFirst = history.last === undefined;
    for (let level: TopicNode | undefined = node; level; level = level.parent) {
      level.messageCount++;
      if (isFirst) level.topicCount++;
      // A retained message was published at some earlier time.
      if (!message.retain) level.rate.add(now);
    }
    const before = history.bytes;
    history.add(message, now);
    this.bytes += history.bytes - before;
    this.#trim(node);
    while (this.bytes > BYTES_MAX) this.#halveAllowance();
  }

  /** Gives a topic the longer history, also if it has not been seen yet. */
  watch(topic: string): void {
    this.#watched = [topic, ...this.#watched.filter((other) => other !== topic)].slice(0, WATCHED_TOPICS_MAX);
  }

  /** @param needed How many nodes must be created if this one is missing. It gets all of them, or none. */
  #findOrCreate(topic: string, needed: number): TopicNode | undefined {
    const known = this.#nodes.get(topic);
    if (known || this.#nodes.size + needed > NODES_MAX) return known;
    const slash = topic.lastIndexOf("/");
    const parent = slash < 0 ? this.root : this.#findOrCreate(topic.slice(0, slash), needed + 1);
    if (!parent) return undefined;
    const node = new TopicNode(topic, parent);
    parent.children.splice(placeAmong(parent.children, node.name), 0, node);
    this.#nodes.set(topic, node);
    return node;
  }

  #trim({ topic, history }: TopicNode): void {
    const before = history.bytes;
    history.trim(this.#watched.includes(topic) ? WATCHED : this.#allowance);
    this.bytes += history.bytes - before;
  }

  /** The largest topics give way first, and each keeps a last value. This happens at most ten times. */
  #halveAllowance(): void {
    this.#allowance = { ...USUAL, bytes: this.#allowance.bytes / 2 };
    for (const node of this.#nodes.values()) this.#trim(node);
  }
}

function placeAmong(siblings: readonly TopicNode[], name: string): number {
  let [low, high] = [0, siblings.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (alphabet.compare(siblings[middle]?.name ?? "", name) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
