import { type ComponentProps, createContext, type ReactNode, useContext } from "react";
import { TreeItem } from "../../parts/tree/TreeItem";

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

export function TreeRow({ depth, ...row }: ComponentProps<"div"> & { id: string; depth: number }): ReactNode {
  const isActive = useTree().activeId === row.id;
  return <TreeItem depth={depth} isActive={isActive} className="w-max" {...row} />;
}
