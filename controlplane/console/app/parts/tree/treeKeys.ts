/** What the keyboard needs to know of a row of the tree. */
export interface TreeRowState {
  depth: number;
  text: string;
  /** It is `undefined` if nothing lies below the row. */
  isOpen: boolean | undefined;
}

export type TreeMove = { to: number } | "toggle" | "choose";

/** What a key does at the row `at`, as in the tree of a file manager. Gives `undefined` for a key that is not ours. */
export function treeMove(key: string, rows: readonly TreeRowState[], at: number): TreeMove | undefined {
  const row = rows[at];
  if (!row) return undefined;
  const to = (index: number): TreeMove => ({ to: rows[index] ? index : at });
  switch (key) {
    case "ArrowDown":
      return to(at + 1);
    case "ArrowUp":
      return to(at - 1);
    case "Home":
      return to(0);
    case "End":
      return to(rows.length - 1);
    case "ArrowRight":
      return row.isOpen === false ? "toggle" : to(rows[at + 1]?.depth === row.depth + 1 ? at + 1 : at);
    case "ArrowLeft":
      return row.isOpen ? "toggle" : to(rows.findLastIndex(({ depth }, index) => index < at && depth < row.depth));
    case "Enter":
    case " ":
      return "choose";
  }
  if (key.length > 1) return undefined;
  const begins = ({ text }: TreeRowState): boolean => text.toLowerCase().startsWith(key.toLowerCase());
  const next = rows.findIndex((other, index) => index > at && begins(other));
  return to(next >= 0 ? next : rows.findIndex(begins));
}
