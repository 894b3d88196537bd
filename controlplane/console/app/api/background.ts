import type { LinkProps } from "@tanstack/react-router";
import { CALLER_KEY, cache } from "./cache";
import type { Caller } from "./caller";
import { Store } from "./store";

export interface BackgroundNotice {
  state: "running" | "waiting" | "failed";
  text: string;
}

/** Work that outlasts its page, such as the topic explorer. It belongs to one tenant and one caller. */
export interface BackgroundTask {
  tenantId: string;
  /** Leads to its page. */
  link: LinkProps;
  /** What other pages say about it, if anything. */
  notice: Store<BackgroundNotice | undefined>;
  stop: () => void;
  /** Stops it, and forgets all that it has received. */
  discard: () => void;
}

export const backgroundTask = new Store<BackgroundTask | undefined>(undefined);

let stopWatchingCaller: (() => void) | undefined;

/** Makes this the one task of the tab, until the caller changes or signs out. */
export function keepInBackground(task: BackgroundTask): void {
  if (backgroundTask.get() === task) return;
  discardBackgroundTask();
  const owner = callerIdentity();
  stopWatchingCaller = cache.getQueryCache().subscribe(({ query }) => {
    if (query.queryKey[0] === CALLER_KEY[0] && callerIdentity() !== owner) discardBackgroundTask();
  });
  backgroundTask.set(task);
}

export function discardBackgroundTask(): void {
  stopWatchingCaller?.();
  backgroundTask.get()?.discard();
  backgroundTask.set(undefined);
}

function callerIdentity(): string | undefined {
  const caller = cache.getQueryData<Caller | null>(CALLER_KEY);
  return caller?.kind === "user" ? caller.user.id : caller?.key.api_key;
}
