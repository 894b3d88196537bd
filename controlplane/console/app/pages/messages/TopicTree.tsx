import { type KeyboardEvent, type ReactNode, useState } from "react";
import { wayTo } from "../../parts/mqtt/topics";
import { type TreeRowState, treeMove } from "../../parts/tree/treeKeys";
import { TreeLevels } from "./TreeLevels";
import { type Tree, TreeContext } from "./TreeRow";

interface Props {
  selected: string | undefined;
  onSelect: (topic: string) => void;
}

/** The topics that have retained messages. A level is read when it is opened. */
export function TopicTree({ selected, onSelect }: Props): ReactNode {
  const way = selected === undefined ? [] : wayTo(selected);
  const [open, setOpen] = useState<ReadonlySet<string>>(new Set());
  const [activeId, setActiveId] = useState<string>();
  const [revealed, setRevealed] = useState<string>();
  if (selected !== revealed) {
    setRevealed(selected);
    setOpen(new Set([...open, ...way]));
  }
  const toggle = (topic: string): void =>
    setOpen(new Set(open.has(topic) ? [...open].filter((other) => other !== topic) : [...open, topic]));
  const tree: Tree = { way, open, activeId, toggle, select: onSelect, activate: setActiveId };

  // Each level reads and renders its own rows, so only the document knows all of them.
  const rowsOf = (element: Element): HTMLElement[] => [...element.querySelectorAll<HTMLElement>("[role=treeitem]")];
  const onKeyDown = (event: KeyboardEvent): void => {
    const rows = rowsOf(event.currentTarget);
    const at = Math.max(
      0,
      rows.findIndex(({ id }) => id === activeId),
    );
    const move = treeMove(event.key, rows.map(stateOf), at);
    if (!move || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    const row = rows[typeof move === "object" ? move.to : at];
    setActiveId(row?.id);
    row?.scrollIntoView({ block: "nearest" });
    if (move === "choose") row?.click();
    if (move === "toggle" && row?.dataset.topic !== undefined) toggle(row.dataset.topic);
  };
  return (
    <div
      role="tree"
      aria-label="Topics"
      aria-activedescendant={activeId}
      tabIndex={0}
      className="group/tree max-h-72 overflow-auto rounded-lg border p-1 md:max-h-[max(18rem,100dvh_-_20.5rem)]"
      onKeyDown={onKeyDown}
      onFocus={(event) => {
        const rows = rowsOf(event.currentTarget);
        setActiveId((rows.find(({ ariaSelected }) => ariaSelected === "true") ?? rows[0])?.id);
      }}
      onBlur={() => setActiveId(undefined)}
    >
      <TreeContext value={tree}>
        <TreeLevels prefix="" depth={0} />
      </TreeContext>
    </div>
  );
}

function stateOf(row: HTMLElement): TreeRowState {
  const expanded = row.getAttribute("aria-expanded");
  return {
    depth: Number(row.getAttribute("aria-level")),
    text: row.textContent,
    isOpen: expanded === null ? undefined : expanded === "true",
  };
}
