import { type UseMutationResult, useMutation } from "@tanstack/react-query";
import type { Applied, Tessera } from "tessera-sdk";
import { cache } from "./cache";
import { currentClient } from "./client";
import { showToast } from "./toasts";

export interface WriteOptions<R> {
  /** Makes the request. For `Form`, it must have no other effect, since "Copy as curl" calls it too. */
  send: (api: Tessera) => Promise<R>;
  /** A sentence that reports success, such as "Policy saved." A warning is added unless all nodes have applied it. */
  done?: string;
  onDone?: (result: R) => unknown;
  /** The request changes nothing, like the test of a policy. So nothing is read again after it. */
  changesNothing?: boolean;
}

export function useWrite<R>(options: WriteOptions<R>): UseMutationResult<R, Error, void> {
  const { send, done, onDone, changesNothing = false } = options;
  return useMutation({
    mutationFn: () => send(currentClient()),
    onSuccess: async (result) => {
      if (done !== undefined) report(done, result);
      // A panel of what was deleted closes first, or it would be read again and not be found.
      await onDone?.(result);
    },
    // A write that has failed may have been done all the same, or may have met somebody else's change.
    onSettled: () => {
      if (!changesNothing) void cache.invalidateQueries();
    },
  });
}

function report(done: string, result: unknown): void {
  const applied = (result as { data?: { applied?: Applied | null } } | undefined)?.data?.applied;
  const { nodes, of } = applied ?? { nodes: 0, of: 0 };
  if (nodes < of) showToast("warn", `${done} The change has not reached all of the broker yet.`);
  else showToast("good", done);
}
