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
    ...findingsOfRead("Nodes", nodesRead),
    ...findingsOfClusterRead(clusterRead),
    ...findingsOf({ nodes, revision, cluster }),
  ]);
  const isReading = !nodesRead.isFetched || !clusterRead.isFetched;
  return (
    <Page title="Cluster" description="Node health, resource usage and data placement." isLive>
      <ClusterFigures {...{ nodes, cluster }} />
      <FindingList findings={findings} hasLinks={false} />
      <Section title="Nodes">
        <NodeTable {...{ machines, isReading }} />
      </Section>
      {!clusterRead.isFetched && (
        <Section title="Data ranges" description="Loading cluster status…">
          <Skeleton className="h-24" />
        </Section>
      )}
      {cluster && <TenantPlacement />}
      {cluster && <Ranges cluster={cluster} machines={machines} />}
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
