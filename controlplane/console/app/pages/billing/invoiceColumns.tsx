import type { Invoice } from "tessera-sdk";
import { Money } from "../../parts/money/Money";
import { Status } from "../../ui/Badge";
import { None } from "../../ui/Facts";
import type { Column } from "../../ui/Table";

function moneyColumn(title: string, amountOf: (invoice: Invoice) => number | null | undefined): Column<Invoice> {
  return {
    title,
    isNumber: true,
    width: "w-32",
    cell: (invoice) => {
      const amount = amountOf(invoice);
      return amount == null ? <None>–</None> : <Money amount={amount} currency={invoice.currency} />;
    },
  };
}

/** What every list of invoices has after its first column. */
export const INVOICE_COLUMNS: readonly Column<Invoice>[] = [
  {
    title: "Status",
    width: "w-28",
    from: "sm",
    cell: ({ status }) =>
      status === "closed" ? <Status tone="good">Closed</Status> : <Status tone="neutral">Preview</Status>,
  },
  { ...moneyColumn("Base prices", (invoice) => invoice.base_charges), from: "lg" },
  { ...moneyColumn("Usage charged", (invoice) => invoice.usage_charges - invoice.waived), from: "lg" },
  { ...moneyColumn("Forecast", (invoice) => invoice.forecast), from: "md" },
  moneyColumn("Total", (invoice) => invoice.total),
];
