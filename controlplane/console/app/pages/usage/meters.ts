import type { Usage } from "tessera-sdk";
import { BYTES, COUNT, type Measure } from "../../parts/chart/data";

export type MeterName = Exclude<keyof Usage, "start" | "end" | "tenant" | "tenant_slug">;

export interface Meter {
  name: MeterName;
  title: string;
  measure: Measure;
  /** The figure of a period is that of its highest step, and not the sum of its steps. */
  isPeak?: boolean;
  /** The API's figure is shown divided by this. */
  divisor?: number;
}

export const MESSAGES_IN: Meter = { name: "messages_in", title: "Messages in", measure: COUNT };

export const METERS: readonly Meter[] = [
  MESSAGES_IN,
  { name: "messages_out", title: "Messages out", measure: COUNT },
  { name: "bytes_in", title: "Bytes in", measure: BYTES },
  { name: "bytes_out", title: "Bytes out", measure: BYTES },
  { name: "connections_peak", title: "Peak connections", measure: COUNT, isPeak: true },
  { name: "connection_seconds", title: "Connection minutes", measure: COUNT, divisor: 60 },
  { name: "stored_bytes_peak", title: "Peak storage", measure: BYTES, isPeak: true },
  { name: "messages_dropped", title: "Dropped messages", measure: COUNT },
];

export function amountOf(usage: Usage, { name, divisor = 1 }: Meter): number {
  return usage[name] / divisor;
}

export function totalOf(steps: readonly Usage[], meter: Meter): number {
  const amounts = steps.map((step) => amountOf(step, meter));
  return meter.isPeak ? Math.max(0, ...amounts) : amounts.reduce((sum, amount) => sum + amount, 0);
}
