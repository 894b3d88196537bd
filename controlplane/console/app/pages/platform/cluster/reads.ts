import type { Cluster, Node, Tessera } from "tessera-sdk";
import { unlessMissing } from "../../../api/failure";
import { type Read, useRead } from "../../../api/read";
import { isLate } from "./machines";

export const REFRESH_MS = 5_000;

/** A node that is well applies a change of the configuration, and reports that, within this time. */
const APPLY_MS = 2_000;

export interface NodesAndHead {
  nodes: Node[];
  /** The revision of the configuration that every live node has had time to apply. */
  revision: number;
}

/** The nodes as the control plane knows them, which does not need their answer. Only the operator adds nodes. */
export function useNodes(): Read<NodesAndHead> {
  return useRead(["listNodes", "with head"], readNodes, { refreshMs: REFRESH_MS });
}

async function readNodes(api: Tessera, signal: AbortSignal): Promise<NodesAndHead> {
  const { revision } = (await api.getConfigHead({ signal })).data;
  const nodes = await api.listNodes({ signal }).toArray();
  if (!nodes.some((node) => isLate(node, revision))) return { nodes, revision };
  // The change may just be on its way.
  await new Promise((resolve) => setTimeout(resolve, APPLY_MS));
  return { nodes: await api.listNodes({ signal }).toArray(), revision };
}

/** Gives `null` if no node that answers belongs to a cluster: the only one is alone, or all are down. */
export function useCluster(): Read<Cluster | null> {
  return useRead(
    ["getCluster", "or null"],
    async (api, signal) => (await unlessMissing(api.getCluster({ signal })))?.data ?? null,
    { refreshMs: REFRESH_MS },
  );
}

/** What the last request has read. An older result must not pass for the present state of a cluster. */
export function latestOf<T>(read: Read<T>): T | undefined {
  return read.isError ? undefined : read.data;
}
