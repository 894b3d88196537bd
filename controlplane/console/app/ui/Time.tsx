import type { ReactNode } from "react";
import { paused } from "../api/pause";
import { Store, useStore } from "../api/store";
import { formatDateTime, formatDistance } from "../format/time";
import { None } from "./Facts";

const TICK_MS = 10_000;

const ticks = new Store(0);
setInterval(() => paused.get() || ticks.set(ticks.get() + 1), TICK_MS);

/** A moment as its distance from now, with the exact time on hover. `none` stands there if there is no moment. */
export function Time({ at, none = "Never" }: { at: string | null | undefined; none?: string }): ReactNode {
  useStore(ticks);
  if (!at) return <None>{none}</None>;
  return (
    <time dateTime={at} title={formatDateTime(at)} className="whitespace-nowrap">
      {formatDistance(at, Date.now())}
    </time>
  );
}
