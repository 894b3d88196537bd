const exact = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** "12,345" */
export function formatNumber(value: number): string {
  return exact.format(value);
}

/** "12.3K", where room is short. */
export function formatCompact(value: number): string {
  return compact.format(value);
}

/** "1 client", "2 clients" */
export function formatCount(count: number, one: string, many: string = `${one}s`): string {
  return `${exact.format(count)} ${count === 1 ? one : many}`;
}

/** "1.5 MiB" */
export function formatBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), BYTE_UNITS.length - 1);
  return `${exact.format(bytes / 1024 ** power)}\u00a0${BYTE_UNITS[power]}`;
}

/** Whether a typed number is such as "20.000", which is twenty in English and twenty thousand in much of Europe. */
export function hasAmbiguousDot(text: string): boolean {
  return /^0*[1-9]\d*\.\d{3}(?!\d)/.test(text.trim());
}
