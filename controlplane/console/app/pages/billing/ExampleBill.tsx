import type { ReactNode } from "react";
import type { Prices } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { formatCount } from "../../format/numbers";
import { formatMoney } from "../../parts/money/millionths";
import { type Column, Table } from "../../ui/Table";
import { GIB, itemTitle } from "./lines";
import { type PlanTexts, pricesOf } from "./planDraft";
import { PRICED_ITEMS, type PricedUsage } from "./prices";

const DEVICES = 100;
const DAYS = 30;
const MINUTES = DEVICES * DAYS * 24 * 60;

/** Each message counts twice: when it is published, and when it is delivered. */
const USED: Record<PricedUsage, number> = {
  messages: 2 * MINUTES,
  traffic_gib: (2 * MINUTES * 1024) / GIB,
  connection_minutes: MINUTES,
  storage_gib_days: DAYS,
};

interface Row {
  title: string;
  used?: string;
  /** In millionths. */
  charge: number;
}

/** What a small fleet would pay at the typed prices. A price with the wrong unit shows at once. */
export function ExampleBill({ texts }: { texts: PlanTexts }): ReactNode {
  const prices = readable(texts);
  const currency = /^[A-Z]{3}$/.test(prices?.currency ?? "") ? prices?.currency : undefined;
  const columns: Column<Row>[] = [
    { title: "Item", wraps: true, cell: ({ title }) => title },
    { title: "Used", isNumber: true, wraps: true, cell: ({ used }) => used },
    { title: "Charge", isNumber: true, wraps: true, cell: ({ charge }) => formatMoney(charge, currency) },
  ];
  return (
    <div className="flex flex-col gap-2">
      <p className="text-muted">
        <span className="font-medium text-ink">Example bill.</span> {DEVICES} devices stay connected for {DAYS} days.
        Each publishes 1 KiB a minute to one subscriber, and 1 GiB is stored.
      </p>
      <Table
        label="Example bill"
        columns={columns}
        rows={prices ? rowsAt(prices) : []}
        rowKey={({ title }) => title}
        empty={<p className="px-4 py-3 text-muted">Enter valid amounts to see the example.</p>}
      />
    </div>
  );
}

function readable(texts: PlanTexts): Prices | undefined {
  try {
    return pricesOf(texts);
  } catch (error) {
    if (error instanceof InvalidField) return undefined;
    throw error;
  }
}

function rowsAt(prices: Prices): Row[] {
  const usage = PRICED_ITEMS.map(({ name, title, unit }): Row => {
    const { price = 0, per, included = 0 } = prices[name] ?? {};
    const charge = Math.round((Math.max(0, USED[name] - included) * price) / (per || 1));
    return { title, used: formatCount(USED[name], ...unit), charge };
  });
  const rows = [{ title: itemTitle("base"), used: "1 month", charge: prices.base ?? 0 }, ...usage];
  return [...rows, { title: "Total", charge: rows.reduce((sum, { charge }) => sum + charge, 0) }];
}
