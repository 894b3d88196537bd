import type { Message } from "../../../parts/message/message";
import { TEXT_BYTES_MAX } from "../../../parts/payload/views";
import { weightOf } from "../log";

/** About what the objects of a message, and of one user property, take besides their content. */
const MESSAGE_OVERHEAD_BYTES = 300;
const PROPERTY_OVERHEAD_BYTES = 64;

/** A chart needs times that rise, also for messages that arrive together. */
const STEP_MS_MIN = 0.001;

export interface Received extends Message {
  /** Counts the messages of its topic from 1. */
  number: number;
  at: number;
  /** The length of the whole payload. `payload` may be only its start. */
  size: number;
}

/** How much one topic may keep. */
export interface Allowance {
  messages: number;
  bytes: number;
}

/** The last messages of one topic. */
export class History {
  /** The oldest comes first. */
  readonly messages: Received[] = [];
  bytes = 0;

  get last(): Received | undefined {
    return this.messages.at(-1);
  }

  add({ topic, payload, qos, retain, properties }: Message, at: number): void {
    const { correlationData } = properties;
    // The bytes are copied, since a view would keep the whole frame of the WebSocket in memory.
    this.#push({
      topic: this.last?.topic ?? topic,
      payload: startOf(payload, TEXT_BYTES_MAX),
      qos,
      retain,
      properties: correlationData ? { ...properties, correlationData: new Uint8Array(correlationData) } : properties,
      number: (this.last?.number ?? 0) + 1,
      at: Math.max(at, (this.last?.at ?? 0) + STEP_MS_MIN),
      size: payload.length,
    });
  }

  /** Drops the oldest messages. If the last one alone is too large, only the start of its payload stays. */
  trim({ messages, bytes }: Allowance): void {
    while (this.messages.length > messages || this.bytes > bytes) {
      const oldest = this.messages.shift();
      if (!oldest) return;
      this.bytes -= memoryOf(oldest);
      if (this.messages.length > 0) continue;
      this.#push({ ...oldest, payload: startOf(oldest.payload, bytes - MESSAGE_OVERHEAD_BYTES), properties: {} });
      return;
    }
  }

  /** Whether this is a retained message that only repeats the last one, as after a reconnection. */
  isRepeatedBy({ retain, payload }: Message): boolean {
    const { last } = this;
    return retain && last?.size === payload.length && last.payload.every((byte, index) => byte === payload[index]);
  }

  #push(message: Received): void {
    this.messages.push(message);
    this.bytes += memoryOf(message);
  }
}

function startOf(bytes: Uint8Array, length: number): Uint8Array {
  return new Uint8Array(bytes.length > length ? bytes.subarray(0, length) : bytes);
}

/** The topic does not count, since all messages of a history share one string. */
function memoryOf(message: Message): number {
  const overhead = MESSAGE_OVERHEAD_BYTES + PROPERTY_OVERHEAD_BYTES * (message.properties.userProperties?.length ?? 0);
  return overhead + weightOf(message) - message.topic.length;
}
