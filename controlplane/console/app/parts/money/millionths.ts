import { hasAmbiguousDot } from "../../format/numbers";

const DIGITS = 6;
const MILLION = 1_000_000n;

/** The API's currency is missing while no plan has had prices. */
export type Currency = string | null | undefined;

/** Millionths as a decimal number without trailing zeros, such as "5.0008". It is made without floating point. */
export function decimalOf(millionths: number): string {
  const amount = BigInt(millionths);
  const fraction = String(amount % MILLION).padStart(DIGITS, "0");
  return `${amount / MILLION}.${fraction}`.replace(/\.?0*$/, "");
}

/** An amount for a field, which `parseMoney` gives back. */
export function moneyText(millionths: number): string {
  const text = decimalOf(millionths);
  return hasAmbiguousDot(text) ? `${text}0` : text;
}

/** The millionths of a text such as "12.50". Gives `undefined` for anything else, such as "1.000" or seven decimals. */
export function parseMoney(text: string): number | undefined {
  const [, whole, fraction = ""] = /^(\d+)(?:\.(\d{1,6}))?$/.exec(text.trim()) ?? [];
  if (whole === undefined || hasAmbiguousDot(text)) return undefined;
  const millionths = Number(whole + fraction.padEnd(DIGITS, "0"));
  return Number.isSafeInteger(millionths) ? millionths : undefined;
}

/** "€5.0008", with all its decimals. */
export function formatExactMoney(millionths: number, currency: Currency): string {
  return format(millionths, currency, DIGITS);
}

/** "€5.00", rounded as is usual for the currency. An amount that would become zero keeps its decimals. */
export function formatMoney(millionths: number, currency: Currency): string {
  const rounded = format(millionths, currency);
  return /[1-9]/.test(rounded) ? rounded : formatExactMoney(millionths, currency);
}

function format(millionths: number, currency: Currency, maximumFractionDigits?: number): string {
  const options: Intl.NumberFormatOptions = currency
    ? { style: "currency", currency, maximumFractionDigits }
    : { minimumFractionDigits: 2, maximumFractionDigits: maximumFractionDigits ?? 2 };
  // A text is formatted exactly, while a quotient would be rounded twice.
  return new Intl.NumberFormat("en", options).format(decimalOf(millionths) as `${number}`);
}
