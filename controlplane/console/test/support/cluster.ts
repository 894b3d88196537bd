import type { Cluster, ClusterMember, ClusterRange, Node } from "tessera-sdk";

export const REVISION = 7;

/** Three nodes that are well, as the API shows them. Tests change this into states that would disturb other tests. */
export function healthyCluster() {
  const node = (id: string): Node => ({
    id,
    incarnation: 1,
    live: true,
    applied_revision: REVISION,
    last_seen_at: "2027-01-01T00:00:00Z",
  });
  const member = (id: string): ClusterMember => ({
    node: id,
    address: `10.0.0.${id}:7882`,
    state: "active",
    is_reachable: true,
    version: "1.0.0",
    level_max: 4,
    roles: ["devices", "dist", "inbox", "retain"],
    disk: "ok",
    connections: 10,
    connections_passed_on: 0,
    replicas: 1,
    bytes: 2048,
    entries_behind: 0,
  });
  const range: ClusterRange = {
    id: "0100000000000000",
    store: "dist",
    first_key: "",
    leader: "1",
    voters: ["1", "2", "3"],
    learners: [],
    bytes: 2048,
    is_placed: true,
  };
  const nodes = [node("1"), node("2"), node("3")] as const;
  const members = [member("1"), member("2"), member("3")] as const;
  const cluster: Cluster = { level: 4, is_settled: true, members: [...members], ranges: [range] };
  return { nodes, members, range, cluster, revision: REVISION };
}
