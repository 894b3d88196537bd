import type { ReactNode } from "react";
import type { Usage } from "tessera-sdk";
import { useList } from "../../api/list";
import { useFilter } from "../../api/search";
import { Select } from "../../ui/fields";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import type { Column } from "../../ui/Table";
import { amountOf, MESSAGES_IN, METERS, type Meter } from "./meters";
import { rangeOf } from "./periods";
import { REFRESH_MS, type UsageSource } from "./source";
import { NoUsage } from "./UsageOverTime";
import { UsageToolbar, usePeriod } from "./UsageToolbar";

const SORT_CHOICES = METERS.map(({ name, title }) => ({ value: name, label: `Sort by ${title.toLowerCase()}` }));

/** The table has room for so many meters beside the one that it is sorted by. */
const OTHER_METERS_MAX = 4;

export function UsageByTenant({ source }: { source: UsageSource }): ReactNode {
  const period = usePeriod();
  const [sortName, setSortName] = useFilter("sort");
  const sort = METERS.find(({ name }) => name === sortName) ?? MESSAGES_IN;
  const list = useList(
    [...source.key, "by tenant", period, sort.name],
    (api, page) => source.read(api, { ...rangeOf(period, Date.now()), sort: sort.name, ...page }),
    { refreshMs: REFRESH_MS },
  );
  const others = METERS.filter((meter) => meter !== sort).slice(0, OTHER_METERS_MAX);
  const columns: Column<Usage>[] = [
    { title: "Tenant", cell: (row) => <Mono text={row.tenant_slug ?? ""} /> },
    { ...meterColumn(sort), cell: (row) => <span className="font-medium">{meterColumn(sort).cell(row)}</span> },
    ...others.map((meter, index): Column<Usage> => ({ ...meterColumn(meter), from: index < 2 ? "md" : "lg" })),
  ];
  return (
    <div className="flex flex-col gap-4">
      <UsageToolbar source={source} sort={sort.name}>
        <Select aria-label="Sort order" choices={SORT_CHOICES} value={sort.name} onChange={setSortName} />
      </UsageToolbar>
      <ListTable
        label="Usage by tenant"
        list={list}
        columns={columns}
        rowKey={(row) => row.tenant ?? ""}
        // The slug of a deleted tenant may belong to another one by now.
        rowLink={(row) => ({
          to: "/tenants/$tenant/usage",
          params: { tenant: row.tenant ?? "" },
          search: { period: period.name, ...(period.name === "days" && { from: period.firstDay, to: period.lastDay }) },
        })}
        empty={<NoUsage />}
      />
    </div>
  );
}

function meterColumn(meter: Meter): Column<Usage> {
  return {
    title: meter.title,
    isNumber: true,
    width: "w-36",
    cell: (row) => meter.measure.format(amountOf(row, meter)),
  };
}
