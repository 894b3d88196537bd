import { type Measure, roundDecimal } from "./data";

const INTERVALS = 3;

/** Smaller differences are drawn as none, since the labels of their ticks would be the same. */
const RELATIVE_SPAN_MIN = 1e-12;
const SPAN_MIN = 1e-100;

const plain = new Intl.NumberFormat("en", { maximumSignificantDigits: 15, signDisplay: "negative" });
const scientific = new Intl.NumberFormat("en", { maximumSignificantDigits: 15, notation: "scientific" });

function formatReading(value: number): string {
  const magnitude = Math.abs(value);
  return (magnitude >= 1e15 || (magnitude > 0 && magnitude < 1e-6) ? scientific : plain).format(value);
}

/** Round values from the lowest one, or just below it, to the highest one, or just above it. */
export function ticksAround(lowest: number, highest: number): number[] {
  const isFlat = highest - lowest <= Math.max(Math.abs(highest) * RELATIVE_SPAN_MIN, SPAN_MIN);
  const margin = isFlat ? Math.max(Math.abs(highest) / 100, 1) : 0;
  const step = roundDecimal((highest - lowest + 2 * margin) / INTERVALS);
  const [first, last] = [Math.floor((lowest - margin) / step), Math.ceil((highest + margin) / step)];
  return Array.from({ length: last - first + 1 }, (_, index) => (first + index) * step);
}

/** What a device has measured. It may be negative, or vary only a little far from zero. */
export const READING: Measure = {
  format: formatReading,
  formatTick: formatReading,
  roundStep: roundDecimal,
  fitTicks: ticksAround,
};
