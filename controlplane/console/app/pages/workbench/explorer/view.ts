import { useEffect, useMemo, useState } from "react";
import { useIsPaused } from "../../../api/pause";
import { useStore } from "../../../api/store";
import type { Explorer } from "./explorer";
import { formatMessageRate } from "./rate";
import type { LiveTree, TopicNode } from "./tree";

/** The page shows what has arrived at this interval, however much that is. */
const REFRESH_MS = 500;

/** The tree changes in place, so what is derived from it depends on this object, which is new at each refresh. */
export interface LiveView {
  tree: LiveTree;
  now: number;
  isConnected: boolean;
}

export function useLiveView(explorer: Explorer): LiveView {
  const tree = useStore(explorer.tree);
  const isConnected = useStore(explorer.connection.state).kind === "open";
  const isPaused = useIsPaused();
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (isPaused) return;
    const timer = setInterval(() => document.hidden || setNow(Date.now()), REFRESH_MS);
    return () => clearInterval(timer);
  }, [isPaused]);
  return useMemo(() => ({ tree, now, isConnected }), [tree, now, isConnected]);
}

/** Without a connection, the present rate is not known. */
export function rateText({ rate }: TopicNode, { now, isConnected }: LiveView): string {
  return formatMessageRate(isConnected ? rate.perSecond(now) : undefined);
}
