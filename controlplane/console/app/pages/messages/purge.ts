import type { PurgeResult, Tessera } from "tessera-sdk";

/** A count ends after so many calls, since a tenant can have millions of messages. */
const COUNT_CALLS_MAX = 20;

export interface Count {
  filter: string;
  messages: number;
  /** Otherwise more messages may match. */
  isComplete: boolean;
}

/** The calls of a purge, one after the other, for as long as the caller asks for more. */
export async function* purgeSteps(
  api: Tessera,
  tenant: string,
  request: { filter: string; dry_run?: boolean },
): AsyncGenerator<PurgeResult> {
  let cursor: PurgeResult["next_cursor"];
  do {
    const { data } = await api.purgeRetainedMessages(tenant, { ...request, cursor });
    yield data;
    cursor = data.more ? data.next_cursor : undefined;
  } while (cursor);
}

export async function countMatching(api: Tessera, tenant: string, filter: string): Promise<Count> {
  let messages = 0;
  let calls = 0;
  for await (const { count, more } of purgeSteps(api, tenant, { filter, dry_run: true })) {
    messages += count;
    if (more && ++calls === COUNT_CALLS_MAX) return { filter, messages, isComplete: false };
  }
  return { filter, messages, isComplete: true };
}
