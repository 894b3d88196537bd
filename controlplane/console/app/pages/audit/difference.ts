import type { AuditEntry } from "tessera-sdk";

type Resource = AuditEntry["before"];

export interface Line {
  /** Its position in the whole difference. */
  index: number;
  change: "same" | "added" | "removed";
  text: string;
}

/** Every write changes these, so they would hide what it has really changed. */
const BOOKKEEPING = ["revision", "config_revision", "updated_at"];

/** So many unchanged lines are kept on each side of a change. */
const CONTEXT_LINES = 2;

/** Two states of a resource as lines of JSON, with the fewest removed and added ones that turn one into the other. */
export function differenceOf(before: Resource, after: Resource): Line[] {
  const [old, now] = [jsonLines(before), jsonLines(after)];
  const commonFrom = commonLengths(old, now);
  const lines: Line[] = [];
  const add = (change: Line["change"], text = ""): void => void lines.push({ index: lines.length, change, text });
  for (let i = 0, j = 0; i < old.length || j < now.length; ) {
    if (old[i] === now[j]) {
      add("same", old[i++]);
      j++;
    } else if (j === now.length || (i < old.length && commonFrom(i + 1, j) >= commonFrom(i, j + 1))) {
      add("removed", old[i++]);
    } else {
      add("added", now[j++]);
    }
  }
  return lines;
}

/** Without commas, a line does not change when another one is appended. The outer braces say nothing. */
function jsonLines(resource: Resource): string[] {
  const members = Object.entries(resource ?? {}).filter(([name]) => !BOOKKEEPING.includes(name));
  const lines = JSON.stringify(Object.fromEntries(members), null, 2).split("\n");
  return lines.slice(1, -1).map((line) => line.slice(2).replace(/,$/, ""));
}

/** Tells the length of the longest common subsequence from two positions on. The API bounds each side to 16 KiB. */
function commonLengths(old: readonly string[], now: readonly string[]): (i: number, j: number) => number {
  const width = now.length + 1;
  const lengths = new Uint16Array((old.length + 1) * width);
  const at = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      lengths[i * width + j] = old[i] === now[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  return at;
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
