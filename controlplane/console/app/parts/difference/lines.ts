export interface Line {
  /** Its position in the whole difference. */
  index: number;
  change: "same" | "added" | "removed";
  text: string;
}

/** The fewest removed and added lines that turn one text into the other. It costs the product of their lengths. */
export function compareLines(old: readonly string[], now: readonly string[]): Line[] {
  const commonFrom = commonLengths(old, now);
  const lines: Line[] = [];
  const add = (change: Line["change"], text = ""): void => void lines.push({ index: lines.length, change, text });
  for (let i = 0, j = 0; i < old.length || j < now.length;) {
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

/** Tells the length of the longest common subsequence from two positions on. */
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
