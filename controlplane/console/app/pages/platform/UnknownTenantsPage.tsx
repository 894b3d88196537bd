import { DatabaseZap } from "lucide-react";
import type { ReactNode } from "react";
import type { UnknownTenant } from "tessera-sdk";
import { useList } from "../../api/list";
import { useOpenRow } from "../../api/openRow";
import { searchLink } from "../../api/search";
import { formatNumber } from "../../format/numbers";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { UnknownTenantPanel } from "./UnknownTenantPanel";

/** Several nodes have a copy of the same data, so their figures must not be added. */
function mostOf({ nodes }: UnknownTenant, figure: "sessions" | "queued_messages" | "retained_messages"): string {
  return formatNumber(Math.max(0, ...nodes.map((node) => node[figure])));
}

const COLUMNS: readonly Column<UnknownTenant>[] = [
  { title: "ID", cell: ({ id }) => <Mono text={id} /> },
  { title: "Sessions", width: "w-24", isNumber: true, cell: (tenant) => mostOf(tenant, "sessions") },
  {
    title: "Queued messages",
    width: "w-36",
    isNumber: true,
    from: "md",
    cell: (tenant) => mostOf(tenant, "queued_messages"),
  },
  {
    title: "Retained messages",
    width: "w-40",
    isNumber: true,
    from: "sm",
    cell: (tenant) => mostOf(tenant, "retained_messages"),
  },
  { title: "Nodes", width: "w-20", isNumber: true, from: "md", cell: ({ nodes }) => nodes.length },
];

export function UnknownTenantsPage(): ReactNode {
  const list = useList(["listUnknownTenants"], (api, options) => api.listUnknownTenants(options));
  const open = useOpenRow("tenant", list.read.data?.data ?? [], ({ id }) => id);
  return (
    <Page
      title="Unknown tenants"
      description="Tenants that have data on nodes but are missing from the database. Their devices cannot connect."
    >
      <ListTable
        label="Unknown tenants"
        list={list}
        columns={COLUMNS}
        rowKey={({ id }) => id}
        rowLink={({ id }) => searchLink({ tenant: id })}
        empty={
          <Empty icon={DatabaseZap} title="No unknown tenants">
            Tenants appear here if the database is restored from a backup that predates them. You can then adopt or
            delete them.
          </Empty>
        }
      />
      {open.row && <UnknownTenantPanel tenant={open.row} onClose={open.close} />}
    </Page>
  );
}
