import type { Prices } from "tessera-sdk";

export type PricedUsage = Exclude<keyof Prices, "base" | "currency">;

export interface PricedItem {
  name: PricedUsage;
  title: string;
  /** One of what its price counts, and several. */
  unit: readonly [string, string];
  /** How many units a new price is for. One message or minute costs far less than a cent. */
  usualPer: number;
}

export const PRICED_ITEMS: readonly PricedItem[] = [
  { name: "messages", title: "Messages", unit: ["message", "messages"], usualPer: 1_000_000 },
  { name: "traffic_gib", title: "Traffic", unit: ["GiB", "GiB"], usualPer: 1 },
  { name: "connection_minutes", title: "Connection time", unit: ["minute", "minutes"], usualPer: 1_000_000 },
  { name: "storage_gib_days", title: "Storage", unit: ["GiB-day", "GiB-days"], usualPer: 1 },
];
