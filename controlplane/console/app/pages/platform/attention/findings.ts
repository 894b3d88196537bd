import type { Page as ApiPage, Cluster, NearLimit, Node, UnknownTenant } from "tessera-sdk";
import { formatCount } from "../../../format/numbers";
import { isDown, isGone, type Machine, machinesOf, nameOfNode, reachableLevel } from "../cluster/machines";
import { type Finding, worstFirst } from "./finding";
import { findingsOfNode } from "./ofNode";

/** What is known of the installation. A member is `undefined` while it could not be read. */
export interface Observations {
  nodes?: readonly Node[] | undefined;
  /** The revision of the configuration that every live node should have. */
  revision?: number | undefined;
  /** `null` if no node that answers belongs to a cluster. */
  cluster?: Cluster | null | undefined;
  nearLimits?: ApiPage<NearLimit> | undefined;
  unknownTenants?: ApiPage<UnknownTenant> | undefined;
}

const CLUSTER_PAGE = { title: "Open cluster", link: { to: "/platform/cluster" } } as const;

/** So many tenants are named in one finding. */
const NAMES_MAX = 3;

/** What needs an operator's attention, the worst first. */
export function findingsOf({ nodes, revision, cluster, nearLimits, unknownTenants }: Observations): Finding[] {
  const machines = machinesOf(nodes, cluster);
  const present = machines.filter((machine) => !isGone(machine));
  const servesNobody = nodes !== undefined && present.every(isDown);
  // If all are down, one finding says more than one for each.
  const reported = servesNobody ? machines.filter(isGone) : machines;
  return worstFirst([
    ...(servesNobody ? [noNode(present.length)] : []),
    ...reported.flatMap((machine) => findingsOfNode(machine, revision)),
    ...(cluster ? [...ofRanges(cluster), ...ofRelays(machines), ...ofVersions(cluster)] : []),
    ...(unknownTenants ? ofUnknownTenants(unknownTenants) : []),
    // Without a node, the API has only the usage of before the outage.
    ...(nearLimits && !servesNobody ? ofNearLimits(nearLimits) : []),
  ]);
}

function noNode(known: number): Finding {
  return {
    tone: "bad",
    title: known === 0 ? "No nodes" : "No nodes are reporting to the control plane",
    advice:
      "Devices need a running node. Start one with `tessera node`. If nodes are running, check their `control-url`, `push.key` and network.",
    place: CLUSTER_PAGE,
  };
}

function ofRanges({ ranges, ranges_at_risk }: Cluster): Finding[] {
  const leaderless = ranges.filter(({ leader }) => !leader).length;
  const moving = ranges.filter(({ leader, is_placed }) => leader && !is_placed).length;
  const findings: Finding[] = [];
  if (leaderless > 0) {
    findings.push({
      tone: "bad",
      title: `${formatCount(leaderless, "range has", "ranges have")} no leader`,
      advice:
        "Affected tenants are blocked until a majority of the range's voters respond. Start the nodes that are down. If they are permanently lost, use `tessera cluster recover`.",
      place: CLUSTER_PAGE,
    });
  }
  if (ranges_at_risk) {
    findings.push({
      tone: "warn",
      title: `${formatCount(ranges_at_risk, "range")} at risk`,
      advice:
        "One more node failure would make this data unavailable. Start or replace the missing nodes before stopping any others.",
      place: CLUSTER_PAGE,
    });
  }
  if (moving > 0) {
    findings.push({
      tone: "info",
      title: `${formatCount(moving, "range is", "ranges are")} moving to other nodes`,
      advice: "No action is needed. Wait for this to finish before stopping a node.",
      place: CLUSTER_PAGE,
    });
  }
  return findings;
}

/** Both nodes of a pair may report it. */
function ofRelays(machines: readonly Machine[]): Finding[] {
  const quoted = (id: string): string => `\`${nameOfNode(id, machines)}\``;
  const relays = new Map(
    machines.flatMap(({ id, member }) =>
      (member?.relayed ?? []).map(
        ({ node, relay }) => [[quoted(id), quoted(node)].sort().join(" and "), relay] as const,
      ),
    ),
  );
  return Array.from(relays, ([pair, relay]) => ({
    tone: "warn",
    title: `Nodes ${pair} cannot reach each other`,
    advice: `Node ${quoted(relay)} is relaying their traffic, so devices keep working. Check routes and firewalls between them. Do not stop any nodes until this is fixed.`,
    place: CLUSTER_PAGE,
  }));
}

function ofVersions(cluster: Cluster): Finding[] {
  const versions = new Set(cluster.members.filter(({ is_reachable }) => is_reachable).map(({ version }) => version));
  if (versions.size > 1) {
    const advice = "Upgrade one node at a time, and wait for the cluster to be healthy after each.";
    return [{ tone: "info", title: `The nodes run ${versions.size} different versions`, advice, place: CLUSTER_PAGE }];
  }
  const level = reachableLevel(cluster);
  if (level === undefined) return [];
  const advice =
    "All nodes support this level. It rises by itself a day after the last upgrade. Then you cannot roll back to the previous version.";
  return [{ tone: "info", title: `The cluster can be raised to level ${level}`, advice, place: CLUSTER_PAGE }];
}

function ofUnknownTenants({ data, next_cursor }: ApiPage<UnknownTenant>): Finding[] {
  if (data.length === 0) return [];
  return [
    {
      tone: "warn",
      title: `Nodes have data of ${next_cursor ? "more than " : ""}${formatCount(data.length, "unknown tenant")}`,
      advice:
        "The database was restored from an older copy, and their devices are refused. Adopt each tenant to keep its data, or delete it.",
      place: { title: "Open unknown tenants", link: { to: "/platform/unknown-tenants" } },
    },
  ];
}

function ofNearLimits({ data, next_cursor }: ApiPage<NearLimit>): Finding[] {
  const tenants = [...new Set(data.toSorted((one, other) => other.percent - one.percent).map(({ tenant }) => tenant))];
  if (tenants.length === 0) return [];
  const isReached = data.some(({ percent }) => percent >= 100);
  const count = `${next_cursor ? "At least " : ""}${formatCount(tenants.length, "tenant is", "tenants are")}`;
  const names = tenants.slice(0, NAMES_MAX).map((slug) => `\`${slug}\``);
  const others = tenants.length > NAMES_MAX ? ", and others" : "";
  return [
    {
      tone: isReached ? "warn" : "info",
      title: `${count} ${isReached ? "at or near" : "near"} a limit`,
      advice: `Devices are throttled or refused at a limit. Consider an override or a larger plan for ${names.join(", ")}${others}.`,
      place: { title: "Open near limits", link: { to: "/platform/near-limits" } },
    },
  ];
}
