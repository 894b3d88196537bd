import type { Usage } from "tessera-sdk";
import type { Read } from "../../api/read";
import type { LiveQuotas } from "./reads";
import { type Load, loadHistory, slowAverage, type Timeline, timelineOf } from "./timeline";

/** What the overview's figures and charts show. */
export interface Figures {
  /** It is missing while the broker or the API does not respond. */
  now?: Load;
  /** Takes the place of the rates of `now` if traffic is slow. */
  average?: Load;
  levels?: Timeline;
  rates?: Timeline;
}

export function figuresOf(
  live: Read<LiveQuotas>,
  history: Read<Usage[]>,
  createdAt: number,
  lengthMs: number,
): Figures {
  if (!live.data || history.isPending) return {};
  const { samples, at } = live.data;
  const readAt = at + history.dataUpdatedAt - live.dataUpdatedAt;
  const steps = loadHistory(history.data ?? [], createdAt, readAt);
  const levels = timelineOf(steps, samples, at, lengthMs);
  const last = samples.at(-1);
  const now = live.isError || last?.isGap ? undefined : last;
  const average = history.isSuccess ? slowAverage(history.data, samples, createdAt, readAt) : undefined;
  if (!average) return { now, levels, rates: levels };
  const gaps = samples.filter(({ isGap }) => isGap);
  return { now, average, levels, rates: timelineOf(steps, [...gaps, average], at, lengthMs) };
}
