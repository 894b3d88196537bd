import { ChevronRight } from "lucide-react";
import type { ComponentProps, MouseEvent, ReactNode } from "react";
import { None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";

const INDENT_REM = 1;

export function rowId(kind: "topic" | "note", topic: string): string {
  return `tree-${kind}-${encodeURIComponent(topic)}`;
}

interface Props extends ComponentProps<"div"> {
  depth: number;
  /** The keyboard is at this row. */
  isActive: boolean;
}

/** A row of a tree of topics. The tree needs the class `group/tree`. */
export function TreeItem({ depth, isActive, className = "", ...row }: Props): ReactNode {
  return (
    // biome-ignore lint/a11y/useFocusableInteractive: the tree has the focus, and names its active row
    <div
      role="treeitem"
      aria-level={depth + 1}
      className={`flex h-8 min-w-full cursor-pointer select-none items-center rounded-md pr-2 -outline-offset-2 outline-accent hover:bg-canvas aria-selected:bg-accent-soft aria-selected:text-accent ${isActive ? "group-focus-visible/tree:outline-2" : ""} ${className}`}
      style={{ paddingLeft: `${depth * INDENT_REM}rem` }}
      {...row}
    />
  );
}

/** `isOpen` is `undefined` if nothing lies below the row. */
export function TreeArrow({ isOpen }: { isOpen: boolean | undefined }): ReactNode {
  return (
    <span data-arrow className="grid size-7 shrink-0 place-items-center text-muted">
      {isOpen !== undefined && <ChevronRight className={`size-4 ${isOpen ? "rotate-90" : ""}`} />}
    </span>
  );
}

export function isOnArrow({ target }: MouseEvent): boolean {
  return target instanceof Element && target.closest("[data-arrow]") !== null;
}

export function LevelName({ name }: { name: string }): ReactNode {
  return name === "" ? <None>(empty level)</None> : <Mono text={name} />;
}
