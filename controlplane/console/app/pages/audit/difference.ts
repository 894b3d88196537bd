import type { AuditEntry } from "tessera-sdk";
import { compareLines, type Line } from "../../parts/difference/lines";

type Resource = AuditEntry["before"];

/** Every write changes these, so they would hide what it has really changed. */
const BOOKKEEPING = ["revision", "config_revision", "updated_at"];

/** So many unchanged lines are kept on each side of a change. */
const CONTEXT_LINES = 2;

/** Compares two states of a resource as lines of JSON. The API bounds each side to 16 KiB. */
export function differenceOf(before: Resource, after: Resource): Line[] {
  return compareLines(jsonLines(before), jsonLines(after));
}

/** Without commas, a line does not change when another one is appended. The outer braces say nothing. */
function jsonLines(resource: Resource): string[] {
  const members = Object.entries(resource ?? {}).filter(([name]) => !BOOKKEEPING.includes(name));
  const lines = JSON.stringify(Object.fromEntries(members), null, 2).split("\n");
  return lines.slice(1, -1).map((line) => line.slice(2).replace(/,$/, ""));
}

/** The changed lines, their neighbours, and the lines that open the objects and lists in which they are. */
export function aroundChanges(lines: readonly Line[]): Line[] {
  const kept = new Set<number>();
  let enclosing: Line[] = [];
  for (const line of lines) {
    enclosing = [...enclosing.filter((outer) => depthOf(outer) < depthOf(line)), line];
    if (line.change === "same") continue;
    for (const { index } of enclosing) kept.add(index);
    for (let offset = -CONTEXT_LINES; offset <= CONTEXT_LINES; offset++) kept.add(line.index + offset);
  }
  return lines.filter(({ index }) => kept.has(index));
}

function depthOf({ text }: Line): number {
  return text.search(/\S/);
}
