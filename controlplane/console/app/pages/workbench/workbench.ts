import type { MqttClient } from "mqtt";
import { describeFailure, InvalidField } from "../../api/failure";
import { Store } from "../../api/store";
import type { Message } from "../../parts/message/message";
import { Connection } from "./connection";
import { randomHex } from "./logins";
import { messageOfPacket, type Outcome, publish } from "./packets";
import { Subscriptions, type Wish } from "./subscriptions";
import { SHOW_MS, Traffic } from "./traffic";

/** What has become of the last message that the user has sent. */
export type Result =
  | { kind: "published"; outcome: Outcome; at: number }
  | { kind: "waiting"; responseTopic: string; correlationData: Uint8Array; since: number }
  | { kind: "answered"; response: Message; afterMs: number };

/** The workbench without its looks: one MQTT client, its subscriptions and its messages. */
export class Workbench {
  readonly traffic = new Traffic();
  readonly result = new Store<Result | undefined>(undefined);
  readonly subscriptions: Subscriptions;
  readonly connection = new Connection({
    // After a loss, retained messages may have changed. After a renewal, they would only be repeated.
    onOpen: (client, occasion) => this.subscriptions.restore(client, occasion !== "renewal"),
    onMessage: (packet) => this.#receive(messageOfPacket(packet)),
  });

  constructor(wishes: readonly Wish[]) {
    this.subscriptions = new Subscriptions(wishes);
  }

  /** Returns the function that stops it. */
  start(): () => void {
    const timer = setInterval(() => this.traffic.tick(performance.now()), SHOW_MS);
    return () => {
      clearInterval(timer);
      this.disconnect();
    };
  }

  disconnect(): void {
    this.connection.close();
    this.result.set(undefined);
  }

  subscribe(wish: Wish): Promise<void> {
    return this.subscriptions.add(wish, this.connection.client);
  }

  unsubscribe(filter: string): void {
    this.subscriptions.remove(filter, this.connection.client);
    this.traffic.forgetCount(filter);
  }

  async publish(message: Message): Promise<void> {
    this.result.set(undefined);
    this.result.set({ kind: "published", outcome: await this.#send(message), at: Date.now() });
  }

  /** Subscribes to the response topic and publishes. The response comes later, in `result`. */
  async request(message: Message): Promise<void> {
    this.result.set(undefined);
    const { responseTopic = "", correlationData = new TextEncoder().encode(randomHex()) } = message.properties;
    if (responseTopic === "" || responseTopic === message.topic) {
      throw new InvalidField("/response_topic", "The response topic must differ from the request topic.");
    }
    await this.#subscribeToResponses(responseTopic);
    // The response can come before the acknowledgement.
    const waiting: Result = { kind: "waiting", responseTopic, correlationData, since: performance.now() };
    this.result.set(waiting);
    const endWait = (result?: Result): void => void (this.result.get() === waiting && this.result.set(result));
    try {
      const outcome = await this.#send({ ...message, properties: { ...message.properties, correlationData } });
      if (outcome === "no subscribers") endWait({ kind: "published", outcome, at: Date.now() });
    } catch (error) {
      endWait();
      throw error;
    }
  }

  async #subscribeToResponses(filter: string): Promise<void> {
    const former = this.subscriptions.answerTo(filter);
    if (!former || "refusal" in former) await this.subscriptions.add({ filter, qos: 1 }, this.#client());
    const answer = this.subscriptions.answerTo(filter);
    if (answer && "refusal" in answer) throw new InvalidField("/response_topic", answer.refusal);
  }

  async #send(message: Message): Promise<Outcome> {
    const client = this.#client();
    const markFailed = this.traffic.addSent(message);
    try {
      return await publish(client, message);
    } catch (error) {
      markFailed(describeFailure(error).detail);
      throw error;
    }
  }

  #client(): MqttClient {
    const { client } = this.connection;
    if (!client) throw new Error("The web client is not connected.");
    return client;
  }

  #receive(message: Message): void {
    this.traffic.addReceived(message, this.subscriptions.matching(message.topic));
    const result = this.result.get();
    if (result?.kind === "waiting" && isResponse(message, result.responseTopic, result.correlationData)) {
      this.result.set({ kind: "answered", response: message, afterMs: performance.now() - result.since });
    }
  }
}

/** A device with MQTT 3 cannot send correlation data, so a live message without any counts too. */
export function isResponse(message: Message, responseTopic: string, correlationData: Uint8Array): boolean {
  if (message.topic !== responseTopic || message.retain) return false;
  const given = message.properties.correlationData;
  return !given || (given.length === correlationData.length && given.every((byte, at) => byte === correlationData[at]));
}
