import { HeartPulse } from "lucide-react";
import type { ReactNode } from "react";
import type { TenantHealth } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { useList } from "../../api/list";
import { useFilter } from "../../api/search";
import { formatNumber } from "../../format/numbers";
import { sentence } from "../../format/text";
import { HealthStatus } from "../../parts/tenants/HealthStatus";
import { HEALTH_READ } from "../../parts/tenants/health";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Page, Toolbar } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { Segments } from "../../ui/Segments";
import type { Column } from "../../ui/Table";

const CHOICES = [
  { value: "", label: "All" },
  { value: "problems", label: "With problems" },
];

const LAST_COLUMNS: readonly Column<TenantHealth>[] = [
  { title: "Problems", wraps: true, from: "sm", cell: (health) => <Problems health={health} /> },
  {
    title: "Connections",
    width: "w-28",
    isNumber: true,
    from: "md",
    cell: ({ connections }) => (connections == null ? <None>–</None> : formatNumber(connections)),
  },
  {
    title: "Integrations",
    width: "w-32",
    isNumber: true,
    from: "lg",
    cell: ({ integrations, active_integrations: active }) =>
      integrations === 0 ? <None>–</None> : `${active} of ${integrations} active`,
  },
];

export function HealthPage(): ReactNode {
  const { id } = useOrganization();
  const [show, setShow] = useFilter("show");
  const problem = show === "problems" || undefined;
  const list = useList(
    ["listTenantHealth", id, problem],
    (api, options) => api.listTenantHealth(id, { ...options, problem }),
    HEALTH_READ,
  );
  const columns: readonly Column<TenantHealth>[] = [
    { title: "Tenant", width: "@lg:w-44 @4xl:w-60", cell: ({ slug }) => <Mono text={slug} /> },
    {
      title: "Status",
      width: "w-32",
      cell: (health) => <HealthStatus health={list.read.isError ? undefined : health} />,
    },
    ...LAST_COLUMNS,
  ];
  return (
    <Page title="Health" description="Whether each tenant's messages arrive. Tenants with problems come first." isLive>
      <div className="flex flex-col gap-3">
        <Toolbar>
          <Segments<string> label="Show" choices={CHOICES} value={problem ? "problems" : ""} onChange={setShow} />
        </Toolbar>
        <ListTable
          label="Health of tenants"
          list={list}
          columns={columns}
          rowKey={({ id }) => id}
          rowLink={({ slug }) => ({ to: "/tenants/$tenant", params: { tenant: slug } })}
          empty={
            <Empty icon={HeartPulse} title={problem ? "No problems" : "No tenants yet"}>
              Suspensions, full queues, failing integrations, dropped messages and near limits will appear here.
            </Empty>
          }
        />
      </div>
    </Page>
  );
}

function Problems({ health: { problems } }: { health: TenantHealth }): ReactNode {
  if (problems.length === 0) return <None>–</None>;
  return problems.map(({ detail, advice }) => (
    <p key={detail}>
      <Prose text={sentence(detail)} />
      {advice && (
        <span className="block text-muted">
          <Prose text={advice} />
        </span>
      )}
    </p>
  ));
}
