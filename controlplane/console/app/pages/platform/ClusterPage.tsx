import type { ReactNode } from "react";
import { useSearchParam } from "../../api/search";
import { Skeleton } from "../../ui/Loaded";
import { Page, Section } from "../../ui/Page";
import { FindingList } from "./attention/FindingList";
import { worstFirst } from "./attention/finding";
import { findingsOf } from "./attention/findings";
import { findingsOfClusterRead, findingsOfRead } from "./attention/ofRead";
import { ClusterFigures } from "./cluster/ClusterFigures";
import { Maintenance } from "./cluster/Maintenance";
import { machinesOf } from "./cluster/machines";
import { NodePanel } from "./cluster/NodePanel";
import { NodeTable } from "./cluster/NodeTable";
import { RangePanel } from "./cluster/RangePanel";
import { Ranges } from "./cluster/Ranges";
import { latestOf, useCluster, useNodes } from "./cluster/reads";
import { TenantPlacement } from "./cluster/TenantPlacement";

export function ClusterPage(): ReactNode {
  const nodesRead = useNodes();
  const clusterRead = useCluster();
  const [nodeId, setNodeId] = useSearchParam("node");
  const [rangeId, setRangeId] = useSearchParam("range");
  const { nodes, revision } = latestOf(nodesRead) ?? {};
  const cluster = latestOf(clusterRead);
  const machines = machinesOf(nodes, cluster);
  const findings = worstFirst([
    ...findingsOfRead("The list of nodes", nodesRead),
    ...findingsOfClusterRead(clusterRead),
    ...findingsOf({ nodes, revision, cluster }),
  ]);
  const isReading = !nodesRead.isFetched || !clusterRead.isFetched;
  return (
    <Page title="Cluster" description="The nodes that serve devices, and how the data is spread over them." isLive>
      <ClusterFigures {...{ nodes, cluster }} />
      <FindingList findings={findings} hasLinks={false} />
      <Section title="Nodes">
        <NodeTable {...{ machines, revision, isReading }} />
      </Section>
      {!clusterRead.isFetched && (
        <Section title="Ranges" description="The nodes are being asked for their state.">
          <Skeleton className="h-72" />
        </Section>
      )}
      {cluster && <TenantPlacement />}
      {cluster && <Ranges ranges={cluster.ranges} machines={machines} />}
      {cluster && <Maintenance cluster={cluster} />}
      {nodeId !== undefined && (
        <NodePanel id={nodeId} {...{ machines, revision, isReading }} onClose={() => setNodeId(undefined)} />
      )}
      {rangeId !== undefined && cluster && (
        <RangePanel key={rangeId} id={rangeId} {...{ cluster, machines }} onClose={() => setRangeId(undefined)} />
      )}
    </Page>
  );
}
