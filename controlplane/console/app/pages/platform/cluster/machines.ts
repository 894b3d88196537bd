import type { Cluster, ClusterMember, Node } from "tessera-sdk";

/** One node, as the control plane knows it and as its cluster does. Either may not know it. */
export interface Machine {
  id: string;
  /** Its address if that is known, since an id is a number of 20 digits. */
  name: string;
  node: Node | undefined;
  member: ClusterMember | undefined;
}

export function machinesOf(nodes: readonly Node[] = [], cluster?: Cluster | null): Machine[] {
  const members = cluster?.members ?? [];
  const ids = new Set([...members.map(({ node }) => node), ...nodes.map(({ id }) => id)]);
  return Array.from(ids, (id) => {
    const member = members.find(({ node }) => node === id);
    return { id, name: member?.address || id, node: nodes.find((node) => node.id === id), member };
  }).sort(
    (one, other) =>
      Number(isGone(one)) - Number(isGone(other)) || one.name.localeCompare(other.name, "en", { numeric: true }),
  );
}

export function nameOfNode(id: string, machines: readonly Machine[]): string {
  return machines.find((machine) => machine.id === id)?.name ?? id;
}

export function isGone({ node, member }: Machine): boolean {
  return member ? member.state === "removed" : node?.gone === true;
}

/** Neither the cluster nor the control plane hears from it. */
export function isDown({ node, member }: Machine): boolean {
  return !node?.live && !member?.is_reachable;
}

export function isLate({ live, gone, applied_revision }: Node, revision: number): boolean {
  return live && !gone && (applied_revision ?? 0) < revision;
}

/** The member with its figures, which are only zeros if it does not answer. */
export function answerOf({ member }: Machine): ClusterMember | undefined {
  return member?.is_reachable ? member : undefined;
}

export function stateOf(machine: Machine): { tone: "neutral" | "good" | "warn" | "bad"; title: string } {
  const { node, member } = machine;
  if (isGone(machine)) return node?.live ? { tone: "bad", title: "Refused" } : { tone: "neutral", title: "Removed" };
  if (isDown(machine)) return { tone: "bad", title: "Down" };
  if (member?.is_reachable === false) return { tone: "bad", title: "Unreachable" };
  if (node?.problem) return { tone: "bad", title: "Error" };
  if (member?.state === "leaving") return { tone: "warn", title: "Draining" };
  if (node?.live === false) return { tone: "warn", title: "Not reporting" };
  if (member?.is_behind) return { tone: "warn", title: "Lagging" };
  return { tone: "good", title: "Running" };
}

/** Even a settled cluster may have no copy to spare: after a lost node was removed, or while it has fewer than three. */
export function healthOf({ is_settled, ranges_at_risk, ranges }: Cluster): { title: string; note: string } {
  const note = "Do not stop any nodes";
  if (ranges_at_risk) return { title: "At risk", note };
  if (!is_settled) return { title: "Degraded", note };
  const hasSingleVoter = ranges.some(({ voters }) => voters.length === 1);
  return { title: "Healthy", note: hasSingleVoter ? "Run three nodes for high availability" : "All data is in place" };
}

/** The level that all members know, if it is above that of the cluster. A member that does not answer may know none. */
export function reachableLevel({ level, members }: Cluster): number | undefined {
  const known = members.filter(({ state }) => state !== "removed").map((one) => (one.is_reachable ? one.level_max : 0));
  const highest = Math.min(...known);
  return known.length > 0 && highest > level ? highest : undefined;
}
