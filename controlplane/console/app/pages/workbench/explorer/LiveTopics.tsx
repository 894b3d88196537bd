import { ChevronsDownUp, ChevronsUpDown, Eraser, ListTree, SearchX } from "lucide-react";
import { type ReactNode, useEffect, useMemo } from "react";
import { useChangeSearch, useFilter, useSearchParam } from "../../../api/search";
import { Store, useStore } from "../../../api/store";
import { formatBytes, formatCount, formatNumber } from "../../../format/numbers";
import { wayTo } from "../../../parts/mqtt/topics";
import { Button } from "../../../ui/Button";
import { Empty } from "../../../ui/Empty";
import { Notice } from "../../../ui/Notice";
import { SearchBox } from "../../../ui/SearchBox";
import type { Explorer } from "./explorer";
import { COLLAPSED, EXPANDED, nodeMatcher, rowsOf, withOpen } from "./rows";
import { TopicDetails } from "./TopicDetails";
import { TopicRows } from "./TopicRows";
import { BYTES_MAX, NODES_MAX } from "./tree";
import { type LiveView, rateText, useLiveView } from "./view";

/** All that is rendered again when messages arrive. */
export function LiveTopics({ explorer }: { explorer: Explorer }): ReactNode {
  const view = useLiveView(explorer);
  const { tree } = view;
  const [selected] = useSearchParam("topic");
  useEffect(() => {
    if (selected === undefined) return;
    tree.watch(selected);
    explorer.expansion.set(withOpen(explorer.expansion.get(), wayTo(selected).slice(0, -1), true));
  }, [explorer, tree, selected]);
  return (
    <>
      {tree.skipped > 0 && (
        <Notice tone="warn" title={`${formatCount(tree.skipped, "message")} on new topics skipped`}>
          The explorer holds up to {formatNumber(NODES_MAX)} topics and branches. Use a narrower topic filter.
        </Notice>
      )}
      {tree.isTrimmed && (
        <Notice title="History shortened">
          To stay within {formatBytes(BYTES_MAX)}, the largest topics keep fewer messages, or only the start of the last
          one. Select a topic to keep more of it.
        </Notice>
      )}
      <div className="grid grid-cols-1 items-start gap-6 md:grid-cols-[minmax(0,6fr)_minmax(0,5fr)]">
        <TreePane explorer={explorer} view={view} selected={selected} />
        <TopicDetails key={selected} view={view} topic={selected} />
      </div>
    </>
  );
}

function TreePane({ explorer, view, selected }: { explorer: Explorer; view: LiveView; selected?: string }): ReactNode {
  const [query, setQuery] = useFilter("q");
  const change = useChangeSearch();
  // Each search begins with all its results in view, and leaves the branches as the user had them before.
  const branches = useMemo(() => (query === "" ? explorer.expansion : new Store(EXPANDED)), [explorer, query]);
  const expansion = useStore(branches);
  const matcher = useMemo(() => nodeMatcher(query), [query]);
  const rows = useMemo(() => rowsOf(view.tree.root, expansion, matcher), [view, expansion, matcher]);
  const { root } = view.tree;
  return (
    <div className="flex flex-col gap-3 md:sticky md:top-16 lg:top-4">
      <div className="flex gap-2">
        <SearchBox label="Search topics and values" value={query} onChange={setQuery} />
        <Button
          icon={ChevronsUpDown}
          aria-label="Expand all"
          className="ml-auto"
          onClick={() => branches.set(EXPANDED)}
        />
        <Button icon={ChevronsDownUp} aria-label="Collapse all" onClick={() => branches.set(COLLAPSED)} />
        <Button icon={Eraser} aria-label="Clear" onClick={() => explorer.clear()} />
      </div>
      <div className="flex h-96 flex-col overflow-hidden rounded-lg border md:h-[clamp(20rem,100dvh_-_19rem,60rem)]">
        <p className="flex gap-4 border-b bg-canvas px-3 py-2.5 text-muted text-xs">
          <span className="grow">{formatCount(root.topicCount, "topic")}</span>
          <span>{formatCount(root.messageCount, "message")}</span>
          <span className="min-w-10 text-right">{rateText(root, view)}</span>
        </p>
        {rows.length === 0 ? (
          <NoRows view={view} />
        ) : (
          <TopicRows
            key={query}
            {...{ rows, view, selected }}
            onSelect={(topic) => change({ topic }, { replace: true })}
            onToggle={({ node, isOpen }) => branches.set(withOpen(expansion, [node.topic], !isOpen))}
          />
        )}
      </div>
    </div>
  );
}

function NoRows({ view: { tree, isConnected } }: { view: LiveView }): ReactNode {
  if (tree.root.topicCount > 0) {
    return (
      <Empty icon={SearchX} title="No results">
        Search for part of a topic or its last value, or use the wildcards + and #.
      </Empty>
    );
  }
  return (
    <Empty icon={ListTree} title="No topics yet">
      Topics appear here {isConnected ? "as soon as a device publishes" : "once the explorer is connected"}.
    </Empty>
  );
}
