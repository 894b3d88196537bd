import type { ReactNode } from "react";
import type { Prices } from "tessera-sdk";
import { formatCount } from "../../format/numbers";
import { None } from "../../ui/Facts";
import { type Column, Table } from "../../ui/Table";
import { formatPrice, itemTitle } from "./lines";
import { PRICED_ITEMS } from "./prices";

interface Row {
  title: string;
  price: string;
  included?: string;
}

const COLUMNS: readonly Column<Row>[] = [
  { title: "Item", wraps: true, cell: ({ title }) => title },
  { title: "Included", isNumber: true, wraps: true, cell: ({ included }) => included ?? <None>–</None> },
  { title: "Price", isNumber: true, wraps: true, width: "w-2/5", cell: ({ price }) => price },
];

export function PriceTable({ prices }: { prices: Prices }): ReactNode {
  const usage = PRICED_ITEMS.map(({ name, title, unit }): Row => {
    const { price = 0, per = 1, included = 0 } = prices[name] ?? {};
    return {
      title,
      price: formatPrice(price, formatCount(per, ...unit), prices.currency),
      included: included > 0 ? formatCount(included, ...unit) : undefined,
    };
  });
  const base = { title: itemTitle("base"), price: formatPrice(prices.base ?? 0, "month", prices.currency) };
  return <Table label="Prices" columns={COLUMNS} rows={[base, ...usage]} rowKey={({ title }) => title} />;
}
