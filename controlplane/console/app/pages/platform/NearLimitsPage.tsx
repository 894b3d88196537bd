import { Gauge } from "lucide-react";
import type { ReactNode } from "react";
import type { NearLimit } from "tessera-sdk";
import { useList } from "../../api/list";
import { formatNumber } from "../../format/numbers";
import { formatAmount } from "../../parts/limits/amounts";
import { usePlans } from "../../parts/limits/reads";
import { titleOfLimit } from "../../parts/limits/titles";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Meter } from "../../ui/Meter";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { useNodes } from "./cluster/reads";

const NEAR_LIMITS_REFRESH_MS = 15_000;

export function NearLimitsPage(): ReactNode {
  const list = useList(["listNearLimits"], (api, options) => api.listNearLimits(options), {
    refreshMs: NEAR_LIMITS_REFRESH_MS,
  });
  // The API keeps the last report for ever, also if its node has stopped.
  const nodes = useNodes().data?.nodes.filter(({ gone }) => !gone);
  const isSilent = nodes?.every(({ live }) => !live);
  // A limit has the same unit in every plan.
  const limits = usePlans().data?.[0]?.limits ?? [];
  const unitOf = (limit: string): string => limits.find(({ name }) => name === limit)?.unit ?? "";
  const columns: readonly Column<NearLimit>[] = [
    { title: "Tenant", cell: ({ tenant }) => <Mono text={tenant} /> },
    { title: "Limit", wraps: true, cell: ({ name }) => titleOfLimit(name) },
    {
      title: "In use",
      width: "w-32",
      isNumber: true,
      from: "sm",
      cell: ({ usage, name }) => formatAmount(usage, unitOf(name)),
    },
    {
      title: "Usage",
      width: "w-20 @2xl:w-56",
      isNumber: true,
      cell: ({ percent }) => (
        <div className="flex items-center justify-end gap-3">
          <div className="grow @max-2xl:hidden">
            <Meter share={percent / 100} />
          </div>
          <span className="min-w-10">{formatNumber(percent)}%</span>
        </div>
      ),
    },
  ];
  return (
    <Page title="Near limits" description="Tenants at 80% or more of a limit. Select a row to override it." isLive>
      {!isSilent && nodes?.some(({ live }) => !live) && (
        <Notice tone="warn" title="Some nodes are not reporting">
          The usage of their tenants may be out of date.
        </Notice>
      )}
      {isSilent ? (
        <Notice tone="bad" title="No nodes are reporting">
          Current usage is unavailable until a node is back.
        </Notice>
      ) : (
        <ListTable
          label="Near limits"
          list={list}
          columns={columns}
          rowKey={({ tenant, name }) => `${tenant} ${name}`}
          rowLink={({ tenant, name }) => ({
            to: "/tenants/$tenant/limits",
            params: { tenant },
            search: { limit: name },
          })}
          empty={
            <Empty icon={Gauge} title="No tenants near a limit">
              Tenants appear here before their devices are throttled or refused.
            </Empty>
          }
        />
      )}
    </Page>
  );
}
