import type { Invoice } from "tessera-sdk";
import { forecastOf } from "../../parts/money/forecast";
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

export const NUMBER_COLUMN: Column<Invoice> = {
  title: "Number",
  width: "w-20",
  from: "sm",
  cell: ({ number }) => number ?? <None>–</None>,
};

/** What every list of invoices has after its first column. */
export const INVOICE_COLUMNS: readonly Column<Invoice>[] = [
  {
    title: "Status",
    width: "w-28",
    from: "sm",
    cell: ({ status }) =>
      status === "closed" ? <Status tone="good">Closed</Status> : <Status tone="neutral">Preview</Status>,
  },
  { ...moneyColumn("Charges", (invoice) => invoice.total + (invoice.credit ?? 0)), from: "lg" },
  { ...moneyColumn("Credit applied", (invoice) => invoice.credit || null), from: "lg" },
  { ...moneyColumn("Forecast", forecastOf), from: "md" },
  moneyColumn("Total", (invoice) => invoice.total),
];
