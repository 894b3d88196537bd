import type { InvoiceLine } from "tessera-sdk";
import { monthOf } from "../../format/months";
import { formatBytes, formatCount, formatNumber } from "../../format/numbers";
import { titleOf } from "../../format/text";
import { type Currency, formatExactMoney } from "../../parts/money/millionths";

export const GIB = 1024 ** 3;
const days = new Intl.DateTimeFormat("en-GB", { timeZone: "UTC", day: "numeric", month: "short" });

export function itemTitle(item: string): string {
  return item === "base" ? "Base price" : titleOf(item);
}

/** The lines of one tenant with one plan. The first one is the base price. */
export type PeriodLines = [InvoiceLine, ...InvoiceLine[]];

export function byPeriod(lines: readonly InvoiceLine[]): PeriodLines[] {
  const periods: PeriodLines[] = [];
  for (const line of lines) {
    if (line.item === "base") periods.push([line]);
    else periods.at(-1)?.push(line);
  }
  return periods;
}

/** What a line has used. A base price can be for a part of the month, or stand in an earlier period. */
export function formatUsed({ item, used, per, unit, period_start }: InvoiceLine): string {
  if (item !== "base" || used === per || !period_start) return formatQuantity(used, unit);
  if (used === 0) return "Already charged";
  // The line can cover later periods too, so its own end does not count.
  const start = Date.parse(period_start);
  return `${days.formatRange(start, start + (used - 1) * 1000)}, prorated`;
}

/** Whether a period is shorter than its month. */
export function isProrated({ period_start: start, period_end: end }: InvoiceLine): boolean {
  const beginsMonth = (moment: string): boolean => Date.parse(moment) === Date.parse(monthOf(moment));
  return !!start && !!end && !(beginsMonth(start) && beginsMonth(end));
}

/** An amount in the unit of a line. Seconds become minutes, since prices are given for those. */
export function formatQuantity(amount: number, unit: string): string {
  switch (unit) {
    case "months":
      return formatCount(amount, "month");
    case "messages":
      return formatCount(amount, "message");
    case "bytes":
      return formatBytes(amount);
    case "seconds":
      return formatCount(amount / 60, "minute");
    case "byte_days": {
      const size = formatBytes(amount);
      return /^1\s/.test(size) ? `${size}-day` : `${size}-days`;
    }
    default:
      return `${formatNumber(amount)} ${unit.replaceAll("_", " ")}`;
  }
}

/** "€0.80 per 1,000 messages", "€0.09 per GiB" */
export function formatPrice(price: number, quantity: string, currency: Currency): string {
  return price === 0 ? "Free" : `${formatExactMoney(price, currency)} per ${quantity.replace(/^1\s/, "")}`;
}

/** The quantity that the price of a line is for. Bytes stay in GiB, since a larger unit would be rounded. */
export function pricedQuantity({ item, per, unit }: InvoiceLine): string {
  if (item === "base") return "month";
  if (unit === "bytes") return `${formatNumber(per / GIB)} GiB`;
  return unit === "byte_days" ? formatCount(per / GIB, "GiB-day") : formatQuantity(per, unit);
}
