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
        "Messages that must be stored are refused. Enlarge the disk, or delete sessions that nobody needs. Never delete files in its data folder.",
    },
  ],
  [
    "nearly_full",
    {
      tone: "warn",
      title: "has a nearly full disk",
      advice:
        "Enlarge the disk, or find the tenant that stores most. Other nodes have the same data, so check them too.",
    },
  ],
  [
    "damaged",
    {
      tone: "warn",
      title: "has damaged data",
      advice: "It repairs itself as soon as the other nodes can do without it. Its log says what it waits for.",
    },
  ],
  [
    "slow",
    {
      tone: "warn",
      title: "has a slow disk",
      advice: "Other nodes lead meanwhile, and take its devices if it lasts. Check the disk, and what else uses it.",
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
      "It would take over with its own data if the cluster were down. Stop it, empty its data folder, and let it join.";
    return machine.node?.live ? [{ tone: "bad", title: "runs, but does not belong to the cluster", advice }] : [];
  }
  if (isDown(machine)) {
    const advice =
      "Start it again, and stop no other node until it is back. If its machine is lost, remove it and add a new one.";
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
    return [{ tone: "warn", title: "does not reach the control plane", advice }];
  }
  if (node.problem) return [{ tone: "bad", title: "reports a problem", advice: sentence(node.problem) }];
  if (revision === undefined || !isLate(node, revision)) return [];
  return [{ tone: "warn", title: "lacks the newest configuration", advice: `${effect} If this lasts, read its log.` }];
}

function troublesOfMember({ is_reachable, disk, is_behind, state }: ClusterMember): Words[] {
  if (!is_reachable) {
    const advice =
      "It runs, but the other nodes cannot call it, so it serves no devices. Check the routes and firewalls between them.";
    return [{ tone: "bad", title: "is cut off from the cluster", advice }];
  }
  const ofDisk = DISKS.get(disk);
  const troubles = ofDisk ? [ofDisk] : [];
  if (is_behind) {
    const advice =
      "It needs more than a second to apply what is committed. If this lasts, check its processor and disk. Stop no other node meanwhile.";
    troubles.push({ tone: "warn", title: "is behind", advice });
  }
  if (state === "leaving") {
    const advice = "Its devices and its data move to the other nodes. Its process then ends by itself.";
    troubles.push({ tone: "info", title: "is leaving", advice });
  }
  return troubles;
}
