import { ChartColumn } from "lucide-react";
import type { ReactNode } from "react";
import type { Usage } from "tessera-sdk";
import { useRead } from "../../../api/read";
import { formatBytes, formatNumber } from "../../../format/numbers";
import { ButtonLink } from "../../../ui/Button";
import { Empty } from "../../../ui/Empty";
import { ReadTable } from "../../../ui/ListTable";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import type { Column } from "../../../ui/Table";

const TENANTS_SHOWN = 5;

const COLUMNS: readonly Column<Usage>[] = [
  { title: "Tenant", cell: ({ tenant, tenant_slug }) => <Mono text={tenant_slug ?? tenant ?? ""} /> },
  { title: "Messages in", width: "w-32", isNumber: true, cell: ({ messages_in }) => formatNumber(messages_in) },
  {
    title: "Messages out",
    width: "w-32",
    isNumber: true,
    from: "sm",
    cell: ({ messages_out }) => formatNumber(messages_out),
  },
  {
    title: "Peak connections",
    width: "w-36",
    isNumber: true,
    from: "md",
    cell: ({ connections_peak }) => formatNumber(connections_peak),
  },
  {
    title: "Traffic",
    width: "w-32",
    isNumber: true,
    from: "md",
    cell: (usage) => formatBytes(usage.bytes_in + usage.bytes_out),
  },
];

export function BusiestTenants({ refreshMs }: { refreshMs: number }): ReactNode {
  const read = useRead(
    ["getPlatformUsage", "busiest"],
    (api, signal) => api.getPlatformUsage({ sort: "messages_in", limit: TENANTS_SHOWN, signal }).page(),
    { refreshMs },
  );
  return (
    <Section
      title="Busiest tenants"
      description="By messages published in the last 24 hours."
      actions={<ButtonLink link={{ to: "/platform/usage" }}>View all</ButtonLink>}
    >
      <ReadTable
        label="Busiest tenants"
        read={read}
        rows={({ data }) => data}
        columns={COLUMNS}
        rowKey={({ tenant }) => tenant ?? ""}
        rowLink={({ tenant }) => ({ to: "/tenants/$tenant", params: { tenant: tenant ?? "" } })}
        empty={
          <Empty icon={ChartColumn} title="No usage yet">
            A tenant appears here a few minutes after its first device has connected.
          </Empty>
        }
      />
    </Section>
  );
}
