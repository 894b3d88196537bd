import { Ellipsis, Pin } from "lucide-react";
import { type MouseEvent, type ReactNode, useState } from "react";
import type { RetainedLevel } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { describeFailure } from "../../api/failure";
import { useChangeSearch } from "../../api/search";
import { isOnArrow, LevelName, rowId, TreeArrow } from "../../parts/tree/TreeItem";
import { useLevel, useLevels } from "./levels";
import { TreeRow, useTree } from "./TreeRow";

/** After so many pages of one level, the list takes over, which shows one page at a time. */
const PAGES_MAX = 10;

interface Props {
  prefix: string;
  depth: number;

  cursor?: string;
  pageNumber?: number;
  /** A page before has the level that leads to the selected topic. */
  hasShownWay?: boolean;
}

/** One page of the levels after a prefix, and the pages after it that the user has asked for. */
export function TreeLevels({ prefix, depth, cursor, pageNumber = 1, hasShownWay = false }: Props): ReactNode {
  const tree = useTree();
  const change = useChangeSearch();
  const read = useLevels(useTenant().id, prefix, cursor);
  const [showsMore, setShowsMore] = useState(false);
  const note = { id: rowId("note", prefix), depth };
  if (read.data === undefined) {
    if (!read.isError) return <NoteRow {...note} isBusy text="Loading" />;
    return <NoteRow {...note} text={`${describeFailure(read.error).title}. Try again`} onClick={read.refetch} />;
  }

  const { data: levels, next_cursor: next } = read.data;
  const onWay = tree.way[depth];
  const showsWay = hasShownWay || levels.some(({ topic }) => topic === onWay);
  const showMore = (): void => {
    setShowsMore(true);
    tree.activate(rowId("topic", levels.at(-1)?.topic ?? ""));
  };
  return (
    <>
      {levels.map((level) => (
        <Level key={level.name} level={level} depth={depth} />
      ))}
      {next && showsMore && (
        <TreeLevels {...{ prefix, depth }} cursor={next} pageNumber={pageNumber + 1} hasShownWay={showsWay} />
      )}
      {next && !showsMore && (
        <>
          {pageNumber < PAGES_MAX ? (
            <NoteRow {...note} text="Show more" onClick={showMore} />
          ) : (
            <NoteRow {...note} text="List all" onClick={() => change({ tab: "list", filter: `${prefix}#` })} />
          )}
          {!showsWay && onWay?.startsWith(prefix) && <LaterLevel topic={onWay} depth={depth} />}
        </>
      )}
    </>
  );
}

/** The level that leads to the selected topic, when it is on a page that is not shown. */
function LaterLevel({ topic, depth }: { topic: string; depth: number }): ReactNode {
  const { data: level } = useLevel(useTenant().id, topic);
  return level && <Level level={level} depth={depth} />;
}

function scrollIntoView(row: HTMLElement | null): void {
  row?.scrollIntoView({ block: "nearest" });
}

function Level({ level, depth }: { level: RetainedLevel; depth: number }): ReactNode {
  const { name, topic, has_children, has_message } = level;
  const tree = useTree();
  const id = rowId("topic", topic);
  const isOpen = has_children && tree.open.has(topic);
  const isSelected = tree.way.at(-1) === topic;
  const click = (event: MouseEvent): void => {
    tree.activate(id);
    if (has_children && (isOnArrow(event) || isSelected)) tree.toggle(topic);
    else tree.select(topic);
  };
  return (
    <>
      <TreeRow
        {...{ id, depth }}
        ref={isSelected ? scrollIntoView : undefined}
        data-topic={topic}
        aria-expanded={has_children ? isOpen : undefined}
        aria-selected={isSelected}
        aria-description={has_message ? "Has a retained message" : undefined}
        onClick={click}
      >
        <TreeArrow isOpen={has_children ? isOpen : undefined} />
        <span className="max-w-60 truncate">
          <LevelName name={name} />
        </span>
        {has_message && <Pin className="ml-2 size-3 shrink-0 text-muted" />}
      </TreeRow>
      {isOpen && <TreeLevels prefix={`${topic}/`} depth={depth + 1} />}
    </>
  );
}

interface NoteProps {
  id: string;
  depth: number;
  text: string;
  isBusy?: boolean;
  onClick?: () => unknown;
}

function NoteRow({ id, depth, text, isBusy = false, onClick }: NoteProps): ReactNode {
  return (
    <TreeRow {...{ id, depth }} aria-busy={isBusy} aria-selected={false} onClick={() => onClick?.()}>
      <span className="grid size-7 shrink-0 place-items-center text-muted">
        <Ellipsis className="size-4" />
      </span>
      <span className={onClick ? "text-accent" : "text-muted"}>{text}</span>
    </TreeRow>
  );
}
