import { Store, useStore } from "./store";

/** Whether the user has paused all that changes by itself on this page. */
export const paused = new Store(false);

export function useIsPaused(): boolean {
  return useStore(paused);
}
