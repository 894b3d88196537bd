import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { Skeleton } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";
import { Page, Section } from "../../ui/Page";
import { BusiestTenants } from "./attention/BusiestTenants";
import { FindingList } from "./attention/FindingList";
import { worstFirst } from "./attention/finding";
import { findingsOf } from "./attention/findings";
import { findingsOfClusterRead, findingsOfRead } from "./attention/ofRead";
import { SetupChecklist } from "./attention/SetupChecklist";
import { ClusterFigures } from "./cluster/ClusterFigures";
import { latestOf, useCluster, useNodes } from "./cluster/reads";

/** Tenants change more slowly than nodes fail. */
const TENANTS_REFRESH_MS = 30_000;

/** So many near limits and unknown tenants are counted. */
const COUNTED_MAX = 100;

export function AttentionPage(): ReactNode {
  const nodes = useNodes();
  const cluster = useCluster();
  const slowly = { refreshMs: TENANTS_REFRESH_MS };
  const nearLimits = useRead(
    ["listNearLimits", "first page"],
    (api, signal) => api.listNearLimits({ limit: COUNTED_MAX, signal }).page(),
    slowly,
  );
  const unknownTenants = useRead(
    ["listUnknownTenants", "first page"],
    (api, signal) => api.listUnknownTenants({ limit: COUNTED_MAX, signal }).page(),
    slowly,
  );
  const findings = worstFirst([
    ...findingsOfRead("The list of nodes", nodes),
    ...findingsOfClusterRead(cluster),
    ...findingsOfRead("The list of near limits", nearLimits),
    ...findingsOfRead("The list of unknown tenants", unknownTenants),
    ...findingsOf({
      ...latestOf(nodes),
      cluster: latestOf(cluster),
      nearLimits: latestOf(nearLimits),
      unknownTenants: latestOf(unknownTenants),
    }),
  ]);
  const isReading = [nodes, cluster, nearLimits, unknownTenants].some(({ isFetched }) => !isFetched);
  return (
    <Page title="Overview" description="Platform health and top tenants." isLive>
      <Section title="Needs attention">
        {!isReading && findings.every(({ tone }) => tone === "info") && (
          <Notice tone="good" title="All nodes are healthy">
            Every node is running with the latest configuration.
          </Notice>
        )}
        {isReading && <Skeleton className="h-15.5" />}
        <FindingList findings={findings} />
      </Section>
      <SetupChecklist />
      <ClusterFigures nodes={latestOf(nodes)?.nodes} cluster={latestOf(cluster)} />
      {useHasScope("usage:read") && <BusiestTenants refreshMs={TENANTS_REFRESH_MS} />}
    </Page>
  );
}
