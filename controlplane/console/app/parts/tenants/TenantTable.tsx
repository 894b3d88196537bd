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
import { HealthStatus } from "./HealthStatus";

const OWNER: Column<Tenant> = {
  title: "Organization",
  from: "sm",
  cell: ({ organization }) => (organization ? <OrganizationSlug id={organization} /> : <None />),
};

const NAME: Column<Tenant> = { title: "Name", cell: ({ slug }) => <Mono text={slug} /> };

const LAST_COLUMNS: readonly Column<Tenant>[] = [
  { title: "Plan", width: "w-36", from: "sm", cell: ({ plan, spread }) => (spread ? `${plan}, spread` : plan) },
  { title: "Labels", from: "lg", cell: ({ labels }) => <LabelBadges labels={labels} /> },
  { title: "Created", width: "w-32", from: "md", cell: ({ created_at }) => <Time at={created_at} /> },
];

interface Props {
  /** Read it with `health`. */
  list: List<Tenant>;
  isFiltered: boolean;
  showsOwner?: boolean;
  /** Stands below the words for an empty list. */
  emptyAction: ReactNode;
}

export function TenantTable({ list, isFiltered, showsOwner = false, emptyAction }: Props): ReactNode {
  const status: Column<Tenant> = {
    title: "Status",
    width: "w-32",
    cell: (tenant) => <TenantState tenant={tenant} isOutdated={list.read.isError} />,
  };
  return (
    <ListTable
      label="Tenants"
      list={list}
      isFiltered={isFiltered}
      columns={[NAME, ...(showsOwner ? [OWNER] : []), status, ...LAST_COLUMNS]}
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

function TenantState({ tenant: { status, health }, isOutdated }: { tenant: Tenant; isOutdated: boolean }): ReactNode {
  if (health) return <HealthStatus health={isOutdated ? undefined : health} />;
  return status === "active" ? <Status tone="neutral">Active</Status> : <Status tone="warn">Suspended</Status>;
}
