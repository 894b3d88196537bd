import { useState } from "react";
import { ApiError, type Client, type ClientPage } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type List, useList } from "../../api/list";
import { refreshMsOf } from "./lists";

/** The refusals after which the API still gives the list in its default order. */
const UNSORTED_BECAUSE: ReadonlyMap<string, string> = new Map([
  ["upgrade_needed", "Sorting and full search are unavailable while the broker is being upgraded."],
  ["too_many_clients", "This tenant has too many clients for sorting and full search."],
]);

export interface ClientView {
  text: string;
  sort: "natural" | "longest_queue";
  online: boolean | undefined;
}

/** The sorted list. If the API refuses that, it is the plain list with `text` as a prefix, and `limitation` says why. */
export function useClientList({ text, sort, online }: ClientView): {
  list: List<Client, ClientPage>;
  limitation: string | undefined;
} {
  const { id } = useTenant();
  const [limitation, setLimitation] = useState<string>();
  const query = limitation ? { online, prefix: text || undefined } : { online, sort, q: text || undefined };
  const list = useList(["listClients", id, query], (api, options) => api.listClients(id, { ...options, ...query }), {
    refreshMs: refreshMsOf(limitation !== undefined),
  });
  const { error, isFetching } = list.read;
  const refusal = error instanceof ApiError && !isFetching ? UNSORTED_BECAUSE.get(error.code) : undefined;
  if (refusal && !limitation) setLimitation(refusal);
  return { list, limitation };
}
