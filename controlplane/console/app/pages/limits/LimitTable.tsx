import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { searchLink } from "../../api/search";
import { formatCount } from "../../format/numbers";
import { formatAmount, formatLimit } from "../../parts/limits/amounts";
import { titleOfLimit } from "../../parts/limits/titles";
import { UsageMeter } from "../../parts/limits/UsageMeter";
import { Badge } from "../../ui/Badge";
import { None } from "../../ui/Facts";
import { Prose } from "../../ui/Prose";
import { type Column, Table } from "../../ui/Table";
import type { LimitGroup } from "./groups";

const NAME: Column<Quota> = { title: "Name", wraps: true, cell: (quota) => <Name quota={quota} /> };

const USAGE_COLUMNS: readonly Column<Quota>[] = [
  { title: "Usage", width: "w-36", from: "md", cell: (quota) => <UsageMeter quota={quota} /> },
  { title: "Used", width: "w-24", isNumber: true, cell: ({ usage, unit }) => amount(usage, unit) },
  { title: "Peak", width: "w-24", isNumber: true, from: "lg", cell: ({ peak, unit }) => amount(peak, unit) },
];

const LAST_COLUMNS: readonly Column<Quota>[] = [
  {
    title: "Exceeded",
    width: "w-28",
    isNumber: true,
    from: "sm",
    wraps: true,
    cell: (quota) => <Exceeded quota={quota} />,
  },
  { title: "Limit", width: "w-30 @lg:w-32", isNumber: true, cell: (quota) => <Limit quota={quota} /> },
];

export function LimitTable({ group: { title, quotas } }: { group: LimitGroup }): ReactNode {
  // During an outage only the peaks are known, and the columns stay.
  const isMeasured = quotas.some(({ usage, peak }) => (usage ?? peak) != null);
  return (
    <Table
      label={title}
      columns={[NAME, ...(isMeasured ? USAGE_COLUMNS : []), ...LAST_COLUMNS]}
      rows={quotas}
      rowKey={({ name }) => name}
      rowLink={({ name }) => searchLink({ limit: name })}
    />
  );
}

function amount(value: number | null | undefined, unit: string): ReactNode {
  return value == null ? <None>–</None> : formatAmount(value, unit);
}

function Name({ quota: { name, description } }: { quota: Quota }): ReactNode {
  return (
    <>
      {titleOfLimit(name)}
      <span className="block truncate font-normal text-muted text-xs @max-lg:hidden">
        {" "}
        <Prose text={description} />
      </span>
    </>
  );
}

function Exceeded({ quota: { exceeded } }: { quota: Quota }): ReactNode {
  return exceeded ? formatCount(exceeded, "time") : <None>{exceeded === 0 ? "Never" : "–"}</None>;
}

function Limit({ quota: { limit, unit, source, observe, capped } }: { quota: Quota }): ReactNode {
  return (
    <>
      <span className={`block ${limit == null ? "text-muted" : ""}`}>{formatLimit(limit, unit)}</span>
      {capped && <Badge tone="info">Capped</Badge>}
      {source === "override" && !capped && <Badge tone="info">{observe ? "Not enforced" : "Overridden"}</Badge>}
    </>
  );
}
