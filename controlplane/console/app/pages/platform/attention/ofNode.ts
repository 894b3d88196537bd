import type { ClusterMember, Node } from "tessera-sdk";
import { sentence } from "../../../format/text";
import { isDown, isGone, isLate, type Machine } from "../cluster/machines";
import type { Finding } from "./finding";

type Words = Omit<Finding, "place">;

const DISKS: ReadonlyMap<string, Words> = new Map([
  [
    "full",
    {
      tone: "bad",
      title: "has a full disk",
      advice:
        "Messages that need storage are refused. Expand the disk or delete unused sessions. Never delete files in the data folder.",
    },
  ],
  [
    "nearly_full",
    {
      tone: "warn",
      title: "has a nearly full disk",
      advice:
        "Expand the disk, or find the tenant using the most storage. Check the other nodes too, since they hold replicas.",
    },
  ],
  [
    "damaged",
    {
      tone: "warn",
      title: "has damaged data",
      advice: "Repair starts automatically once the other nodes can take over. See the node's log for details.",
    },
  ],
  [
    "slow",
    {
      tone: "warn",
      title: "has a slow disk",
      advice:
        "Other nodes have taken over leadership, and will take its devices if this persists. Check the disk and its other workloads.",
    },
  ],
]);

/** What is wrong with one node. `revision` is that of the configuration which it should have. */
export function findingsOfNode(machine: Machine, revision: number | undefined): Finding[] {
  return troublesOf(machine, revision).map((words) => ({
    ...words,
    title: `Node \`${machine.name}\` ${words.title}`,
    place: { title: "Open node", link: { to: "/platform/cluster", search: { node: machine.id } } },
  }));
}

function troublesOf(machine: Machine, revision: number | undefined): Words[] {
  if (isGone(machine)) {
    const advice =
      "It would take over with its own data if the cluster were down. Stop it, empty its data folder, and join it to the cluster.";
    return machine.node?.live ? [{ tone: "bad", title: "is running outside the cluster", advice }] : [];
  }
  if (isDown(machine)) {
    const advice =
      "Restart it, and do not stop other nodes until it is back. If its machine is lost, remove it and add a new one.";
    return [{ tone: "bad", title: "is down", advice }];
  }
  return [
    ...(machine.node ? troublesOfReport(machine.node, revision) : []),
    ...(machine.member ? troublesOfMember(machine.member) : []),
  ];
}

/** A problem explains why a node is late, so only the first that applies is told. */
function troublesOfReport(node: Node, revision: number | undefined): Words[] {
  const effect = "It refuses new credentials and still accepts deleted ones.";
  if (!node.live) {
    const advice = `${effect} Check its \`control-url\`, its \`push.key\` and the network.`;
    return [{ tone: "warn", title: "cannot reach the control plane", advice }];
  }
  if (node.problem) return [{ tone: "bad", title: "reports a problem", advice: sentence(node.problem) }];
  if (revision === undefined || !isLate(node, revision)) return [];
  return [
    { tone: "warn", title: "has an outdated configuration", advice: `${effect} If this persists, check its log.` },
  ];
}

function troublesOfMember({ is_reachable, disk, is_behind, state }: ClusterMember): Words[] {
  if (!is_reachable) {
    const advice =
      "It is running, but other nodes cannot reach it, so it serves no devices. Check routes and firewalls between them.";
    return [{ tone: "bad", title: "is cut off from the cluster", advice }];
  }
  const ofDisk = DISKS.get(disk);
  const troubles = ofDisk ? [ofDisk] : [];
  if (is_behind) {
    const advice =
      "It takes more than a second to apply committed writes. If this persists, check its CPU and disk. Do not stop other nodes.";
    troubles.push({ tone: "warn", title: "is lagging", advice });
  }
  if (state === "leaving") {
    const advice = "Its devices and data are moving to other nodes. It shuts down when finished.";
    troubles.push({ tone: "info", title: "is draining", advice });
  }
  return troubles;
}
