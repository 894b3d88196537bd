import type { Plan } from "tessera-sdk";
import { addMonths, formatMonth, monthOf } from "../../format/months";
import { formatNumber } from "../../format/numbers";
import { formatExactMoney, formatMoney } from "../money/millionths";

/** "For 100 connections and 50 messages a second." */
export function sizeOfPlan({ limits }: Plan): string {
  const amount = (quota: string): string => {
    const limit = limits.find(({ name }) => name === quota)?.limit;
    return limit == null ? "any number of" : formatNumber(limit);
  };
  return `For ${amount("connections")} connections and ${amount("publishes_per_second")} messages per second.`;
}

const METERED = [
  ["messages", "Messages"],
  ["traffic_gib", "Traffic in GiB"],
  ["connection_minutes", "Connection minutes"],
  ["storage_gib_days", "Storage in GiB-days"],
] as const;

/** "€9.00 per month plus usage" */
export function monthlyPriceOf({ prices }: Pick<Plan, "prices">): string {
  const isMetered = usagePricesOf({ prices }).length > 0;
  if (!prices?.base) return isMetered ? "Pay as you go" : "No charge";
  return `${formatExactMoney(prices.base, prices.currency)} per month${isMetered ? " plus usage" : ""}`;
}

/** What a tenant that is created now pays at most for its first month's base price. Less if it continues a deleted one. */
export function firstMonthOf({ prices }: Pick<Plan, "prices">, now: number): string | undefined {
  if (!prices?.base) return undefined;
  const month = monthOf(now);
  const [start, end] = [Date.parse(month), Date.parse(addMonths(month, 1))];
  const amount = formatMoney(Math.round((prices.base * (end - now)) / (end - start)), prices.currency);
  return `Base price and included usage are prorated: the rest of ${formatMonth(month)} has a base price of up to ${amount}.`;
}

/** "Messages: 5,000 included, then €0.80 per 1,000", for each kind of usage that has a price. */
export function usagePricesOf({ prices }: Pick<Plan, "prices">): string[] {
  return METERED.flatMap(([item, title]) => {
    const { included = 0, price = 0, per = 1 } = prices?.[item] ?? {};
    if (price === 0) return [];
    const first = included > 0 ? `${formatNumber(included)} included, then ` : "";
    const quantity = per === 1 ? "each" : `per ${formatNumber(per)}`;
    return [`${title}: ${first}${formatExactMoney(price, prices?.currency)} ${quantity}`];
  });
}

/** Nobody should get a plan that costs money by overlooking the field. */
export function proposedPlan(plans: readonly Plan[]): string {
  const unpriced = plans.filter(({ prices }) => !prices);
  return (plans.find(({ slug }) => slug === "free") ?? unpriced[0] ?? plans[0])?.slug ?? "";
}
