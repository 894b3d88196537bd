import type { Prices } from "tessera-sdk";

export type PricedUsage = Exclude<keyof Prices, "base" | "currency">;

export interface PricedItem {
  name: PricedUsage;
  title: string;
  /** One of what its price counts, and several. */
  unit: readonly [string, string];
}

export const PRICED_ITEMS: readonly PricedItem[] = [
  { name: "messages", title: "Messages", unit: ["message", "messages"] },
  { name: "traffic_gib", title: "Traffic", unit: ["GiB", "GiB"] },
  { name: "connection_minutes", title: "Connection time", unit: ["minute", "minutes"] },
  { name: "storage_gib_days", title: "Storage", unit: ["GiB-day", "GiB-days"] },
];
