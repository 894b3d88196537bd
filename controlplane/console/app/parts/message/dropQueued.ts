import type { DroppedMessages } from "tessera-sdk";

/**
 * Repeats a request that drops a part of a queue, and returns how many messages it has dropped. It stops at the length
 * that the queue had at first, since publishers may fill it as fast as it is emptied.
 */
export async function dropInSteps(dropSome: () => Promise<{ data: DroppedMessages }>): Promise<number> {
  let { data: step } = await dropSome();
  const length = step.dropped + step.remaining;
  let dropped = step.dropped;
  while (step.more && step.dropped > 0 && dropped < length) {
    step = (await dropSome()).data;
    dropped += step.dropped;
  }
  return dropped;
}
