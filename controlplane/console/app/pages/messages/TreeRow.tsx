import { type ComponentProps, createContext, type ReactNode, useContext } from "react";

const INDENT_REM = 1;

/** What all rows of the topic tree share. */
export interface Tree {
  /** The topics that lead to the selected one, which is the last. */
  way: readonly string[];
  open: ReadonlySet<string>;
  /** The row that the keyboard is at. */
  activeId: string | undefined;
  toggle: (topic: string) => void;
  select: (topic: string) => void;
  activate: (id: string) => void;
}

export const TreeContext = createContext<Tree | undefined>(undefined);

export function useTree(): Tree {
  const tree = useContext(TreeContext);
  if (!tree) throw new Error("this row is in no tree");
  return tree;
}

export function rowId(kind: "topic" | "note", topic: string): string {
  return `tree-${kind}-${encodeURIComponent(topic)}`;
}

export function TreeRow({ depth, ...row }: ComponentProps<"div"> & { id: string; depth: number }): ReactNode {
  const isActive = useTree().activeId === row.id;
  return (
    // biome-ignore lint/a11y/useFocusableInteractive: the tree has the focus, and names its active row
    <div
      role="treeitem"
      aria-level={depth + 1}
      className={`flex h-8 w-max min-w-full cursor-pointer select-none items-center rounded-md pr-2 -outline-offset-2 outline-accent hover:bg-canvas aria-selected:bg-accent-soft aria-selected:text-accent ${isActive ? "group-focus-visible/tree:outline-2" : ""}`}
      style={{ paddingLeft: `${depth * INDENT_REM}rem` }}
      {...row}
    />
  );
}
