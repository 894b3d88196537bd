import { Boxes } from "lucide-react";
import type { ReactNode } from "react";
import type { Tenant } from "tessera-sdk";
import type { List } from "../../api/list";
import { Status } from "../../ui/Badge";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { LabelBadges } from "../labels/LabelBadges";
import { OrganizationSlug } from "../organizations/OrganizationSlug";

const OWNER: Column<Tenant> = {
  title: "Organization",
  from: "sm",
  cell: ({ organization }) => (organization ? <OrganizationSlug id={organization} /> : <None />),
};

const COLUMNS: readonly Column<Tenant>[] = [
  { title: "Name", cell: ({ slug }) => <Mono text={slug} /> },
  OWNER,
  { title: "Status", width: "w-32", cell: (tenant) => <TenantState tenant={tenant} /> },
  { title: "Plan", width: "w-36", from: "sm", cell: ({ plan, spread }) => (spread ? `${plan}, spread` : plan) },
  { title: "Labels", from: "lg", cell: ({ labels }) => <LabelBadges labels={labels} /> },
  { title: "Created", width: "w-32", from: "md", cell: ({ created_at }) => <Time at={created_at} /> },
];

interface Props {
  list: List<Tenant>;
  isFiltered: boolean;
  showsOwner?: boolean;
  /** Stands below the words for an empty list. */
  emptyAction: ReactNode;
}

export function TenantTable({ list, isFiltered, showsOwner = false, emptyAction }: Props): ReactNode {
  return (
    <ListTable
      label="Tenants"
      list={list}
      isFiltered={isFiltered}
      columns={COLUMNS.filter((column) => showsOwner || column !== OWNER)}
      rowKey={({ id }) => id}
      rowLink={({ slug }) => ({ to: "/tenants/$tenant", params: { tenant: slug } })}
      empty={
        <Empty icon={Boxes} title="No tenants yet" action={emptyAction}>
          Devices connect to a tenant. Create one for each product or stage, such as testing and production.
        </Empty>
      }
    />
  );
}

function TenantState({ tenant }: { tenant: Tenant }): ReactNode {
  return tenant.status === "active" ? <Status tone="good">Active</Status> : <Status tone="warn">Suspended</Status>;
}
