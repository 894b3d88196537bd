import type { QueryKey } from "@tanstack/react-query";
import { useState } from "react";
import type { Page, Pager, Tessera } from "tessera-sdk";
import { type Read, type ReadOptions, useRead } from "./read";
import { useSearchParam } from "./search";

const PAGE_ROWS = 50;

/** With a filter, the API may return short or empty pages. So many are joined before the user must ask for more. */
const REQUESTS_PER_PAGE_MAX = 20;

export interface PageOptions {
  cursor: string | undefined;
  limit: number;
  signal: AbortSignal;
}

/** One page of a list, and the ways to its neighbours. */
export interface List<T, P extends Page<T> = Page<T>> {
  read: Read<P>;
  /** Goes to the page before, or to the first one if this page was opened by its address. */
  back: { isToFirst: boolean; go: () => void } | undefined;
  next: (() => void) | undefined;
}

interface ListOptions extends ReadOptions {
  /** The parameter of the address that has the cursor. A second list on a page needs its own. */
  cursorParam?: string;
}

/** Reads a list page by page, so that its length does not matter. `key` is as for `useRead`. */
export function useList<T, P extends Page<T>>(
  key: QueryKey,
  open: (api: Tessera, options: PageOptions) => Pager<T, P>,
  { cursorParam = "cursor", ...options }: ListOptions = {},
): List<T, P> {
  const [cursor, setCursor] = useSearchParam(cursorParam);
  const [cursorsBefore, setCursorsBefore] = useState<ReadonlyMap<string, string | undefined>>(new Map());
  const read = useRead(
    [...key, { cursor }],
    (api, signal) => readFullPage((from, limit) => open(api, { cursor: from, limit, signal }).page(), cursor),
    { keepsFormer: true, ...options },
  );
  const nextCursor = read.isPlaceholderData ? undefined : read.data?.next_cursor;
  const goTo = (next: string): void => {
    setCursorsBefore(new Map(cursorsBefore).set(next, cursor));
    setCursor(next);
  };
  return {
    read,
    back: cursor
      ? { isToFirst: !cursorsBefore.has(cursor), go: () => setCursor(cursorsBefore.get(cursor)) }
      : undefined,
    next: nextCursor ? () => goTo(nextCursor) : undefined,
  };
}

/** Reads a page, and joins further ones to it while it is short. */
export async function readFullPage<T, P extends Page<T>>(
  readPage: (cursor: string | undefined, limit: number) => Promise<P>,
  cursor: string | undefined,
): Promise<P> {
  let page = await readPage(cursor, PAGE_ROWS);
  for (let requests = 1; requests < REQUESTS_PER_PAGE_MAX; requests++) {
    if (!page.next_cursor || page.data.length >= PAGE_ROWS / 2) break;
    const further = await readPage(page.next_cursor, PAGE_ROWS);
    page = { ...further, data: [...page.data, ...further.data] };
  }
  return page;
}
