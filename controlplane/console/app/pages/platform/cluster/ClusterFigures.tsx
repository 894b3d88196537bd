import type { ReactNode } from "react";
import { formatBytes, formatNumber } from "../../../format/numbers";
import { Stat, Stats } from "../../../ui/Stat";
import type { Observations } from "../attention/findings";
import { healthOf, isDown, isGone, machinesOf } from "./machines";

export function ClusterFigures({ nodes, cluster }: Pick<Observations, "nodes" | "cluster">): ReactNode {
  const machines = machinesOf(nodes, cluster).filter((machine) => !isGone(machine));
  // A frozen node counts as live for some seconds after its cluster has lost it.
  const running = machines.filter((machine) => !isDown(machine) && machine.member?.is_reachable !== false).length;
  const nodesFigure = (
    <Stat name="Nodes running" value={nodes || cluster ? `${running} of ${machines.length}` : undefined} note="" />
  );
  if (cluster === null) {
    return (
      <Stats>
        {nodesFigure}
        <Stat
          name="Cluster"
          value={running > 0 ? "Single node" : "Unavailable"}
          note={running > 0 ? "Run three nodes for high availability" : "No nodes are responding"}
        />
      </Stats>
    );
  }
  const connections = cluster?.members.reduce((sum, member) => sum + member.connections, 0);
  const health = cluster && healthOf(cluster);
  const bytes = cluster?.ranges.reduce((sum, range) => sum + (range.bytes ?? 0), 0);
  return (
    <Stats>
      {nodesFigure}
      <Stat name="Connections" value={connections === undefined ? undefined : formatNumber(connections)} note="" />
      <Stat name="Stored data" value={bytes === undefined ? undefined : formatBytes(bytes)} note="Excluding replicas" />
      <Stat name="Cluster" value={health?.title} note={health?.note ?? ""} />
    </Stats>
  );
}
