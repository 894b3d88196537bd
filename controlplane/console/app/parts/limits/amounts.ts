import { InvalidField } from "../../api/failure";
import { formatBytes, formatNumber, hasAmbiguousDot } from "../../format/numbers";
import { formatDuration } from "../../format/time";

type Multiples = readonly (readonly [name: string, factor: number])[];

const BYTE_MULTIPLES: Multiples = [
  ["PiB", 1024 ** 5],
  ["TiB", 1024 ** 4],
  ["GiB", 1024 ** 3],
  ["MiB", 1024 ** 2],
  ["KiB", 1024],
  ["B", 1],
];

const SECOND_MULTIPLES: Multiples = [
  ["d", 86_400],
  ["h", 3_600],
  ["min", 60],
  ["s", 1],
];

/** A comma is taken only between thousands, since many languages write "1,5" for one and a half. */
const AMOUNT = /^(\d+|[1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d+))?\s*([a-z]*)$/i;

function multiplesOf(unit: string): Multiples {
  if (unit.startsWith("bytes")) return BYTE_MULTIPLES;
  return unit === "seconds" ? SECOND_MULTIPLES : [];
}

/** An amount in the unit of a limit, such as "10 MiB/s" for `bytes per second`. */
export function formatAmount(amount: number, unit: string): string {
  if (unit === "seconds") return formatDuration(amount);
  const time = / per (\w+)$/.exec(unit)?.[1];
  const rate = time === undefined ? "" : `/${time === "second" ? "s" : time === "minute" ? "min" : time}`;
  return (unit.startsWith("bytes") ? formatBytes(amount) : formatNumber(amount)) + rate;
}

export function formatLimit(limit: number | null | undefined, unit: string): string {
  return limit == null ? "Unlimited" : formatAmount(limit, unit);
}

/** An amount for a field. Nothing is rounded, so `parseAmount` gives it back. */
export function amountText(amount: number, unit: string): string {
  const multiple = multiplesOf(unit).find(([, factor]) => amount % factor === 0);
  return multiple ? `${amount / multiple[1]} ${multiple[0]}` : formatNumber(amount);
}

/** Reads a text such as "25,000", "1.5 GiB" or "7 d". Gives `undefined` unless it is a whole amount of the unit. */
export function parseAmount(text: string, unit: string): number | undefined {
  const [, whole, fraction = "", multiple = ""] = AMOUNT.exec(text.trim()) ?? [];
  const factor = multiple ? multiplesOf(unit).find(([name]) => name.toLowerCase() === multiple.toLowerCase())?.[1] : 1;
  if (whole === undefined || factor === undefined) return undefined;
  // "1,500 GiB" may mean one and a half.
  if (hasAmbiguousDot(text) || (factor > 1 && whole.includes(","))) return undefined;
  const scaled = BigInt(whole.replaceAll(",", "") + fraction) * BigInt(factor);
  const divisor = 10n ** BigInt(fraction.length);
  const amount = Number(scaled / divisor);
  return scaled % divisor === 0n && Number.isSafeInteger(amount) ? amount : undefined;
}

/** The amount that a field has. Throws `InvalidField` if it has none. */
export function amountIn(text: string, unit: string, pointer: string): number {
  const amount = parseAmount(text, unit);
  if (amount !== undefined) return amount;
  const separators = /[.,' ]\d{3}/.test(text) ? " Leave out thousands separators." : "";
  throw new InvalidField(pointer, amountAdvice(unit) + separators);
}

/** Says what `parseAmount` takes. */
export function amountAdvice(unit: string): string {
  const example = unit === "seconds" ? "30 min, 12 h or 7 d" : "512 KiB, 10 MiB or 2 GiB";
  return `Enter a whole number of ${unit}${multiplesOf(unit).length > 0 ? `, or an amount such as ${example}` : ""}.`;
}
