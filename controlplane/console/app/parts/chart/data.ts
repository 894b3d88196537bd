import { formatBytes, formatCompact, formatNumber } from "../../format/numbers";

/** What a chart shows. */
export interface ChartData {
  /** One name, or two. The second is drawn with dashes. */
  series: readonly string[];
  measure: Measure;
  /** The oldest comes first. */
  points: readonly Point[];
  /** The ends of the time axis, in milliseconds. */
  range: readonly [number, number];
  /** Bars suit sums, and lines suit levels and rates. */
  shape: "bars" | "lines";
  /** The time axis is in UTC, like the days of usage. */
  isUtc?: boolean;
}

export interface Point {
  /** Its place on the time axis, in milliseconds. */
  at: number;
  /** Says which moment or period it stands for. */
  label: string;
  /** One for each series. A point without any is a gap. */
  values: readonly number[];
}

/** How the values of a chart are written. */
export interface Measure {
  format: (value: number) => string;
  formatTick: (value: number) => string;
  /** The smallest round distance between two ticks that is at least this. */
  roundStep: (step: number) => number;
  /** The ticks of an axis that follows the values. Without this, the axis begins at zero. */
  fitTicks?: (lowest: number, highest: number) => number[];
}

const INTERVALS_MAX = 4;
const twoDigits = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });

export function roundDecimal(step: number): number {
  const power = 10 ** Math.floor(Math.log10(step));
  return ([1, 2, 5].find((factor) => factor * power >= step) ?? 10) * power;
}

export const COUNT: Measure = {
  format: formatNumber,
  formatTick: formatCompact,
  roundStep: (step) => roundDecimal(Math.max(step, 1)),
};

export const BYTES: Measure = {
  format: formatBytes,
  formatTick: formatBytes,
  roundStep: (step) => 2 ** Math.ceil(Math.log2(Math.max(step, 1))),
};

/** A message every few minutes must not show as none. */
export function formatRate(value: number): string {
  return value < 1 ? twoDigits.format(value) : formatNumber(value);
}

export const RATE: Measure = {
  format: (value) => `${formatRate(value)}/s`,
  formatTick: (value) => (value < 1 ? twoDigits.format(value) : formatCompact(value)),
  roundStep: roundDecimal,
};

export const RATE_PER_MINUTE: Measure = { ...RATE, format: (value) => `${formatRate(value)}/min` };

/** Round values from zero to the highest one, or to just above it. */
export function ticksUpTo(highest: number, measure: Measure): number[] {
  if (highest <= 0) return [0, 1];
  const step = measure.roundStep(highest / INTERVALS_MAX);
  return Array.from({ length: Math.ceil(highest / step) + 1 }, (_, index) => index * step);
}
