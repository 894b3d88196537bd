import type { ReactNode } from "react";
import type { LoweredQuota, PlanChangeCharges, PlanPreview } from "tessera-sdk";
import { formatMonth } from "../../format/months";
import { formatCount } from "../../format/numbers";
import { Notice } from "../../ui/Notice";
import { type Column, Table } from "../../ui/Table";
import { formatAmount, formatLimit } from "../limits/amounts";
import { titleOfLimit } from "../limits/titles";
import { formatMoney } from "../money/millionths";

const COLUMNS: readonly Column<LoweredQuota>[] = [
  { title: "Limit", wraps: true, cell: ({ name }) => titleOfLimit(name) },
  { title: "Current", isNumber: true, width: "w-1/4", cell: ({ limit, unit }) => formatLimit(limit, unit) },
  { title: "New", isNumber: true, width: "w-1/4", cell: ({ new_limit, unit }) => formatLimit(new_limit, unit) },
];

/** What somebody should know before confirming a change of plan. */
export function PlanConsequences({ preview }: { preview: PlanPreview }): ReactNode {
  const { plan, lowered_quotas: lowered, reversible, charges } = preview;
  const exceeded = lowered.filter((quota) => quota.would_exceed);
  const peaked = lowered.filter((quota) => !quota.would_exceed && (quota.peak ?? 0) > quota.new_limit);
  return (
    <>
      {exceeded.length > 0 && (
        <Notice tone="warn" title={`Current usage exceeds the limits of ${plan}`}>
          <Excesses quotas={exceeded} figure="usage" />
        </Notice>
      )}
      {peaked.length > 0 && (
        <Notice title={`Past peaks were above the limits of ${plan}`}>
          <Excesses quotas={peaked} figure="peak" />
        </Notice>
      )}
      {!reversible && (
        <Notice tone="warn" title="You cannot undo this change">
          Your current plan is not on offer with its current limits and prices. To get it back, contact support.
        </Notice>
      )}
      {lowered.length > 0 && (
        <details>
          <summary className="mb-2 w-fit cursor-pointer">{formatCount(lowered.length, "limit")} will be lower</summary>
          <Table label="Lower limits" columns={COLUMNS} rows={lowered} rowKey={({ name }) => name} />
        </details>
      )}
      {charges && <Charges charges={charges} />}
      <p className="text-muted">The change takes effect immediately, and limit overrides stay.</p>
    </>
  );
}

function Charges({ charges }: { charges: PlanChangeCharges }): ReactNode {
  const { month, currency, base_charges, increase, decrease, charged_back } = charges;
  const money = (amount: number): string => formatMoney(amount, currency);
  const unlessRising = decrease > 0 ? `falls by ${money(decrease)}` : "stays the same";
  const effect = increase > 0 ? `rises by ${money(increase)}` : unlessRising;
  return (
    <Notice title={`The invoice for ${formatMonth(month)} ${effect}`}>
      Base price and included usage are prorated. This tenant's base price for the month will be {money(base_charges)}
      {base_charges > 0 && ", if it has any usage"}.
      {charged_back > 0 && ` The new plan includes less, so ${money(charged_back)} is charged for earlier usage.`}
    </Notice>
  );
}

function Excesses({ quotas, figure }: { quotas: readonly LoweredQuota[]; figure: "usage" | "peak" }): ReactNode {
  return (
    <ul>
      {quotas.map((quota) => (
        <li key={quota.name}>
          {titleOfLimit(quota.name)}: {formatAmount(quota[figure] ?? 0, quota.unit)} used,{" "}
          {formatAmount(quota.new_limit, quota.unit)} allowed
        </li>
      ))}
    </ul>
  );
}
