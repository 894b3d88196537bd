import { compareLines, type Line } from "../../../parts/difference/lines";
import { utf8Of } from "../../../parts/payload/bytes";
import { viewsOf } from "../../../parts/payload/views";
import type { Received } from "./history";

export const FIELDS_MAX = 500;
const DEPTH_MAX = 20;
export const COMPARED_LINES_MAX = 1_000;

/** A decimal number, perhaps with a unit after a space. "1,5" and "1 500" are none, since they could be misread. */
const NUMBER = /^([-+]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[-+]?\d+)?)(?:[ %°]\D{0,8})?$/i;

/** Beyond this, the arithmetic of an axis would overflow. */
const MAGNITUDE_MAX = 1e300;

type Content = Pick<Received, "payload" | "size">;

/** The numbers of a payload by their paths, such as `motor.phases[0]`. A bare number has the path `value`. */
export function numbersOf({ payload, size }: Content): Map<string, number> {
  const numbers = new Map<string, number>();
  const visit = (value: unknown, path: string, depth: number): void => {
    const number = numberOf(value);
    if (Math.abs(number) <= MAGNITUDE_MAX) numbers.set(path || "value", number);
    if (typeof value !== "object" || value === null || depth === DEPTH_MAX) return;
    for (const [name, member] of Object.entries(value)) {
      if (numbers.size === FIELDS_MAX) return;
      visit(member, Array.isArray(value) ? `${path}[${name}]` : memberPath(path, name), depth + 1);
    }
  };
  if (payload.length === size) visit(parsed(utf8Of(payload) ?? ""), "", 0);
  return numbers;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function numberOf(value: unknown): number {
  if (typeof value === "string") return Number(NUMBER.exec(value.trim())?.[1]);
  return typeof value === "number" || typeof value === "boolean" ? Number(value) : Number.NaN;
}

function memberPath(path: string, name: string): string {
  if (!/^[\p{L}\p{N}_-]+$/u.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path === "" ? name : `${path}.${name}`;
}

/** Compares two payloads as they are shown. `isPartial` says that only their starts were compared. */
export function comparePayloads(before: Content, after: Content): { lines: Line[]; isPartial: boolean } {
  const [old, now] = [comparedLines(before), comparedLines(after)];
  return { lines: compareLines(old.lines, now.lines), isPartial: old.isPartial || now.isPartial };
}

function comparedLines({ payload, size }: Content): { lines: string[]; isPartial: boolean } {
  const { format, text, bytes } = viewsOf(payload, size).best;
  // Without commas, a line of JSON does not change when another one is appended.
  const lines = size === 0 ? [] : text.split(format === "JSON" ? /,?\n/ : "\n");
  return { lines: lines.slice(0, COMPARED_LINES_MAX), isPartial: bytes < size || lines.length > COMPARED_LINES_MAX };
}
