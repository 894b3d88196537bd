import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { formatCount } from "../../format/numbers";
import { Money } from "../../parts/money/Money";
import { Mono } from "../../ui/Mono";
import { type Column, Table } from "../../ui/Table";

/** With fewer tenants, the lines are as quick to read as a summary. */
const TENANTS_MIN = 4;

interface Row {
  key: string;
  name: ReactNode;
  plan?: string;
  base: number;
  usage: number;
}

export function hasManyTenants({ summary }: Invoice): boolean {
  return (summary?.tenant_count ?? 0) >= TENANTS_MIN;
}

/** The tenants that cost the most, and one row for all others. */
export function InvoiceSummary({ invoice }: { invoice: Invoice }): ReactNode {
  const amount = (title: string, of: (row: Row) => number): Column<Row> => ({
    title,
    isNumber: true,
    width: "w-28",
    wraps: true,
    cell: (row) => <Money amount={of(row)} currency={invoice.currency} />,
  });
  const columns: Column<Row>[] = [
    { title: "Tenant", wraps: true, cell: ({ name }) => name },
    { title: "Plan", wraps: true, from: "md", cell: ({ plan }) => plan },
    { ...amount("Base price", ({ base }) => base), from: "sm" },
    { ...amount("Usage", ({ usage }) => usage), from: "sm" },
    amount("Charge", ({ base, usage }) => base + usage),
  ];
  return (
    <div className="flex flex-col gap-2">
      <h3 className="font-medium">Summary of {formatCount(invoice.summary?.tenant_count ?? 0, "tenant")}</h3>
      <Table label="Summary by tenant" columns={columns} rows={rowsOf(invoice)} rowKey={({ key }) => key} />
    </div>
  );
}

function rowsOf({ summary, base_charges, usage_charges }: Invoice): Row[] {
  const rows = (summary?.tenants ?? []).map(
    (one): Row => ({
      key: one.tenant,
      name: <Mono text={one.tenant_slug} wraps />,
      plan: one.plan,
      base: one.base_charges,
      usage: one.usage_charges,
    }),
  );
  const others = (summary?.tenant_count ?? 0) - rows.length;
  if (others <= 0) return rows;
  const base = rows.reduce((left, row) => left - row.base, base_charges);
  const usage = rows.reduce((left, row) => left - row.usage, usage_charges);
  return [...rows, { key: "others", name: formatCount(others, "other tenant"), base, usage }];
}
