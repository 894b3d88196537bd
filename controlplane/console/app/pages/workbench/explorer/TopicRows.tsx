import { useVirtualizer } from "@tanstack/react-virtual";
import {
  type ComponentProps,
  type KeyboardEvent,
  memo,
  type ReactNode,
  useEffect,
  useEffectEvent,
  useRef,
  useState,
} from "react";
import { formatCompact, formatCount } from "../../../format/numbers";
import { PayloadLine } from "../../../parts/payload/Payload";
import { isOnArrow, LevelName, rowId, TreeArrow, TreeItem } from "../../../parts/tree/TreeItem";
import { treeMove } from "../../../parts/tree/treeKeys";
import type { Row } from "./rows";
import type { TopicNode } from "./tree";
import { type LiveView, rateText } from "./view";

const ROW_HEIGHT = 32;
/** Deeper levels are not indented further, or their names would have no room. */
const INDENTS_MAX = 8;
/** A value stands out for this long after it has arrived. */
const FRESH_MS = 1_500;

interface Props {
  rows: readonly Row[];
  view: LiveView;
  selected: string | undefined;
  onSelect: (topic: string) => void;
  onToggle: (row: Row) => void;
}

/** Only the rows in view are rendered. The keyboard stays at its topic when others appear above it. */
export function TopicRows({ rows, view, selected, onSelect, onToggle }: Props): ReactNode {
  const box = useRef<HTMLDivElement>(null);
  const [activeTopic, setActiveTopic] = useState(selected);
  const activeNode = activeTopic === undefined ? undefined : view.tree.find(activeTopic);
  const at = Math.max(
    0,
    rows.findIndex(({ node }) => node === activeNode),
  );
  const virtual = useVirtualizer({
    count: rows.length,
    getScrollElement: () => box.current,
    estimateSize: () => ROW_HEIGHT,
    overscan: 4,
  });
  const revealActive = useEffectEvent(() => at > 0 && virtual.scrollToIndex(at, { align: "center" }));
  useEffect(() => void revealActive(), []);
  const choose = (row: Row, onlyToggles: boolean): void => {
    const { topic, history } = row.node;
    setActiveTopic(topic);
    if (row.isOpen !== undefined && (onlyToggles || !history.last || topic === selected)) onToggle(row);
    else onSelect(topic);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const move = treeMove(event.key, rows, at);
    const index = typeof move === "object" ? move.to : at;
    const row = rows[index];
    if (!move || !row || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    virtual.scrollToIndex(index);
    if (typeof move === "object") setActiveTopic(row.node.topic);
    else choose(row, move === "toggle");
  };
  const items = virtual.getVirtualItems();
  const shown = items.flatMap(({ index }) => rows[index] ?? []);
  const active = shown.find((row) => row === rows[at]);
  return (
    <div
      ref={box}
      role="tree"
      aria-label="Topics"
      aria-activedescendant={active && rowId("topic", active.node.topic)}
      tabIndex={0}
      className="group/tree grow overflow-y-auto rounded-b-lg px-1 -outline-offset-2 contain-strict [overflow-anchor:none]"
      onKeyDown={onKeyDown}
    >
      <div style={{ height: virtual.getTotalSize(), paddingTop: items[0]?.start }}>
        {shown.map((row) => (
          <TreeItem
            key={row.node.topic}
            {...attributesOf(row)}
            isActive={row === active}
            aria-selected={row.node.topic === selected}
            onClick={(event) => choose(row, isOnArrow(event))}
          >
            <TreeArrow isOpen={row.isOpen} />
            <Cells node={row.node} view={view} />
          </TreeItem>
        ))}
      </div>
    </div>
  );
}

function attributesOf({ node, depth, isOpen, position, siblings }: Row): ComponentProps<"div"> & { depth: number } {
  const indents = Math.min(depth, INDENTS_MAX);
  return {
    id: rowId("topic", node.topic),
    depth,
    style: { height: ROW_HEIGHT, paddingLeft: `${indents}rem` },
    "aria-expanded": isOpen,
    "aria-posinset": position,
    "aria-setsize": siblings,
  };
}

/** It reads its node only at a refresh, so it stands still during a pause. */
const Cells = memo(function Cells({ node, view }: { node: TopicNode; view: LiveView }): ReactNode {
  const { last } = node.history;
  const isFresh = last && !last.retain && view.now - last.at < FRESH_MS;
  return (
    <>
      <span className="truncate">
        <LevelName name={node.name} />
      </span>
      <span className={`ml-3 min-w-8 flex-1 truncate text-xs ${isFresh ? "text-ink" : "text-muted"}`}>
        {last ? <PayloadLine bytes={last.payload} size={last.size} /> : formatCount(node.topicCount, "topic")}
      </span>
      <span title="Messages" className="w-11 shrink-0 text-right text-muted text-xs">
        {formatCompact(node.messageCount)}
      </span>
      <span title="Message rate" className="w-14 shrink-0 text-right text-muted text-xs">
        {rateText(node, view)}
      </span>
    </>
  );
});
