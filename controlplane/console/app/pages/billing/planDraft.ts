import type { Plan, PlanChange, PlanLimit, Price, Prices } from "tessera-sdk";
import { amountIn, amountText } from "../../parts/limits/amounts";
import { moneyText } from "../../parts/money/millionths";
import { moneyIn } from "./moneyIn";
import { PRICED_ITEMS, type PricedItem } from "./prices";

/** The texts of the plan's fields, by the pointers of their members in the request. */
export type PlanTexts = Readonly<Record<string, string>>;

export const CURRENCY = "/prices/currency";
export const BASE_PRICE = "/prices/base";

export function limitPointer(name: string): string {
  return `/quotas/${name}/limit`;
}

export function pricePointer({ name }: PricedItem, member: keyof Price): string {
  return `/prices/${name}/${member}`;
}

/** A field is empty for no price, nothing included, and no limit. */
export function textsOf({ limits, prices }: Plan, currency: string): PlanTexts {
  const texts: Record<string, string> = {
    [CURRENCY]: prices?.currency ?? currency,
    [BASE_PRICE]: prices?.base ? moneyText(prices.base) : "",
  };
  for (const item of PRICED_ITEMS) {
    const { price, per = 1, included } = prices?.[item.name] ?? {};
    texts[pricePointer(item, "price")] = price ? moneyText(price) : "";
    texts[pricePointer(item, "per")] = amountText(price ? per : item.usualPer, "units");
    texts[pricePointer(item, "included")] = included ? amountText(included, "units") : "";
  }
  for (const { name, limit, unit } of limits) texts[limitPointer(name)] = limit == null ? "" : amountText(limit, unit);
  return texts;
}

/** A new version names only the limits that differ from `origin`. A new plan names all, since it inherits none from it. */
export function changeOf(origin: Plan, texts: PlanTexts, hasPrices: boolean, isNewPlan: boolean): PlanChange {
  const prices = hasPrices ? pricesOf(texts) : null;
  const quotas = origin.limits.flatMap((former) => {
    const limit = limitOf(former, texts);
    return isNewPlan || limit !== (former.limit ?? null) ? [[former.name, { limit }] as const] : [];
  });
  return { prices, quotas: Object.fromEntries(quotas) };
}

function limitOf({ name, unit }: PlanLimit, texts: PlanTexts): number | null {
  return amountAt(texts, limitPointer(name), unit) ?? null;
}

function amountAt(texts: PlanTexts, pointer: string, unit: string): number | undefined {
  const text = texts[pointer]?.trim();
  return text ? amountIn(text, unit, pointer) : undefined;
}

/** Throws `InvalidField` for a text that is no amount. */
export function pricesOf(texts: PlanTexts): Prices {
  const moneyAt = (pointer: string): number => moneyIn(texts[pointer]?.trim() || "0", pointer);
  const prices: Prices = { currency: texts[CURRENCY]?.trim().toUpperCase() ?? "", base: moneyAt(BASE_PRICE) };
  for (const item of PRICED_ITEMS) {
    const price = moneyAt(pricePointer(item, "price"));
    prices[item.name] = {
      price,
      per: price > 0 ? amountAt(texts, pricePointer(item, "per"), item.unit[1]) : undefined,
      included: amountAt(texts, pricePointer(item, "included"), item.unit[1]),
    };
  }
  return prices;
}
