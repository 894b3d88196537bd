import type { Page, RetainedLevel } from "tessera-sdk";
import { type Read, useRead } from "../../api/read";

const LEVELS_PER_PAGE = 100;

const alphabet = new Intl.Collator("en", { numeric: true });

/** Reads one page of the levels that follow a prefix, which is empty or ends with a slash. */
export function useLevels(tenant: string, topicPrefix: string, cursor?: string): Read<Page<RetainedLevel>> {
  return useRead(["listRetainedLevels", tenant, topicPrefix, cursor], async (api, signal) => {
    const page = await api.listRetainedLevels(tenant, { topicPrefix, cursor, limit: LEVELS_PER_PAGE, signal }).page();
    // The API lists shorter names first. Only a level that is known whole can be put into the usual order.
    if (cursor || page.next_cursor) return page;
    return { ...page, data: page.data.toSorted((one, other) => alphabet.compare(one.name, other.name)) };
  });
}

/** Reads the level that a topic ends with, without the pages before it. It is `null` if the tree does not have it. */
export function useLevel(tenant: string, topic: string): Read<RetainedLevel | null> {
  return useRead(["listRetainedMessages", tenant, topic, "level"], async (api, signal) => {
    // A topic's own message is listed before those below it.
    const { data } = await api.listRetainedMessages(tenant, { filter: `${topic}/#`, limit: 2, signal }).page();
    if (data.length === 0) return null;
    return {
      name: topic.slice(topic.lastIndexOf("/") + 1),
      topic,
      has_message: data.some((message) => message.topic === topic),
      has_children: data.some((message) => message.topic !== topic),
    };
  });
}
