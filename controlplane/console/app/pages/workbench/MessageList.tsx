import { useVirtualizer } from "@tanstack/react-virtual";
import { ArrowUp } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useId, useMemo, useRef, useState } from "react";
import { formatCount } from "../../format/numbers";
import { Button } from "../../ui/Button";
import { type Entry, search } from "./log";
import { MessageRow, ROW_HEIGHT } from "./MessageRow";

const STEPS: ReadonlyMap<string, number> = new Map([
  ["ArrowDown", 1],
  ["ArrowUp", -1],
  ["PageDown", 10],
  ["PageUp", -10],
  ["End", Number.POSITIVE_INFINITY],
  ["Home", Number.NEGATIVE_INFINITY],
]);

interface Props {
  /** The newest first. */
  entries: readonly Entry[];
  query: string;
  /** A panel lies over it. */
  isCovered: boolean;
  empty: ReactNode;
  onOpen: (entry: Entry) => void;
}

/** Only the rows in view are rendered. They stand still while the user scrolls or steps through them. */
export function MessageList({ entries, query, isCovered, empty, onOpen }: Props): ReactNode {
  const id = useId();
  const box = useRef<HTMLDivElement>(null);
  const [isScrolled, setIsScrolled] = useState(false);
  const [active, setActive] = useState<number>();
  const held = useHeld(entries, isScrolled || isCovered || active !== undefined);
  const rows = useMemo(() => search(held, query), [held, query]);
  const virtual = useVirtualizer({
    count: rows.length,
    getScrollElement: () => box.current,
    estimateSize: () => ROW_HEIGHT,
    overscan: 2,
  });
  const follow = (): void => {
    setActive(undefined);
    box.current?.scrollTo({ top: 0 });
    box.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = STEPS.get(event.key);
    const entry = rows[active ?? -1];
    if (step !== undefined && rows.length > 0) {
      const next = Math.max(0, Math.min((active ?? -1) + step, rows.length - 1));
      setActive(next);
      virtual.scrollToIndex(next);
    } else if (event.key === "Enter" && entry) onOpen(entry);
    else if (event.key === "Escape") follow();
    else return;
    event.preventDefault();
  };
  const items = virtual.getVirtualItems();
  return (
    <div className="relative h-96 md:h-[clamp(20rem,100dvh_-_26rem,56rem)]">
      <div
        ref={box}
        role="listbox"
        aria-label="Messages, newest first"
        aria-activedescendant={items.some(({ index }) => index === active) ? `${id}-${active}` : undefined}
        tabIndex={0}
        hidden={rows.length === 0}
        className="h-full overflow-y-auto rounded-b-lg -outline-offset-2 contain-strict"
        onKeyDown={onKeyDown}
        onBlur={() => isCovered || setActive(undefined)}
        onScroll={(event) => setIsScrolled(event.currentTarget.scrollTop > 0)}
      >
        <div className="relative" style={{ height: virtual.getTotalSize() }}>
          {items.map(({ index }) => (
            <MessageRow key={index} id={`${id}-${index}`} {...{ rows, index, onOpen }} isActive={index === active} />
          ))}
        </div>
      </div>
      {rows.length === 0 && <div className="grid h-full place-items-center">{empty}</div>}
      <NewerButton count={isCovered ? 0 : (entries[0]?.id ?? 0) - (held[0]?.id ?? 0)} onClick={follow} />
    </div>
  );
}

function NewerButton({ count, onClick }: { count: number; onClick: () => void }): ReactNode {
  if (count <= 0) return null;
  return (
    <div className="absolute top-2 left-1/2 -translate-x-1/2">
      <Button isSmall icon={ArrowUp} onClick={onClick}>
        {formatCount(count, "newer message")}
      </Button>
    </div>
  );
}

/** The value, or while `isHeld` the one from when that began. */
function useHeld<T>(value: T, isHeld: boolean): T {
  const [held, setHeld] = useState<{ value: T }>();
  if (isHeld !== (held !== undefined)) setHeld(isHeld ? { value } : undefined);
  return isHeld && held ? held.value : value;
}
