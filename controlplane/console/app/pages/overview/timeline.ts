import type { Quota, Usage } from "tessera-sdk";
import { formatTimeOfDay } from "../../format/time";

/** Nodes measure what a tenant uses of its limits at this interval. */
export const SAMPLE_MS = 5_000;

/** An hour of samples is kept. Before that, the history of usage takes their place. */
const SAMPLES_MAX = 720;

/** Nodes report usage once a minute. Until then, a step lacks a part of its messages and would look like a drop. */
const REPORT_DELAY_MS = 70_000;

/** Samples that are further apart have a gap between them, such as while the page was hidden. */
const SAMPLE_GAP_MS = 3 * SAMPLE_MS;

/** The time axis of a new tenant is at least this long. */
const RANGE_MS_MIN = 10_000;

/** Nodes round rates up to whole messages a second. A sample up to this one says little more than "not zero". */
const COARSE_RATE_MAX = 2;

/** The load of a tenant at one moment, or in one step of its history. */
export interface Load {
  at: number;
  /** The period of a step. Its rates are averages, and its other figures are peaks. */
  period?: readonly [number, number];
  /** The broker did not respond at this moment, so the figures mean nothing. */
  isGap?: boolean;
  connections: number;
  inPerSecond: number;
  outPerSecond: number;
  storedBytes: number;
}

/** Whether a node has ever measured anything. Until then, the zeros of the quotas only mean that nothing is known. */
export function isMeasured(quotas: readonly Quota[]): boolean {
  return quotas.some(({ reported_at }) => reported_at != null);
}

export function hasUsage(step: Usage): boolean {
  return step.connections_peak + step.messages_in + step.bytes_in + step.stored_bytes_peak > 0;
}

export function withSample(samples: readonly Load[], quotas: readonly Quota[], at: number): readonly Load[] {
  if (!isMeasured(quotas)) return samples;
  const used = (name: string): number => quotas.find((quota) => quota.name === name)?.usage ?? 0;
  const sample = {
    at,
    connections: used("connections"),
    inPerSecond: used("publishes_per_second"),
    outPerSecond: used("deliveries_per_second"),
    storedBytes: used("session_bytes") + used("retained_bytes"),
  };
  return appended(samples, sample);
}

export function withGap(samples: readonly Load[], at: number): readonly Load[] {
  return appended(samples, { at, isGap: true, connections: 0, inPerSecond: 0, outPerSecond: 0, storedBytes: 0 });
}

function appended(samples: readonly Load[], sample: Load): readonly Load[] {
  return [...samples.filter((earlier) => earlier.at < sample.at), sample].slice(-SAMPLES_MAX);
}

/**
 * The steps of a tenant's life that nodes have reported in full.
 * A tenant that is too young to have one gets its average so far, so that its charts do not begin empty.
 */
export function loadHistory(steps: readonly Usage[], createdAt: number, readAt: number): Load[] {
  const lived = steps.filter(({ end }) => Date.parse(end) > createdAt);
  const complete = lived.filter(({ end }) => Date.parse(end) + REPORT_DELAY_MS <= readAt);
  if (complete.length === 0) {
    return lived.some(hasUsage) ? [loadOf(lived, createdAt, [createdAt, Math.max(readAt, createdAt + 1_000)])] : [];
  }
  return complete.map((step) => {
    const [start, end] = [Date.parse(step.start), Date.parse(step.end)];
    return start <= createdAt
      ? loadOf([step], createdAt, [createdAt, end])
      : loadOf([step], (start + end) / 2, [start, end]);
  });
}

/** The average of the running step and the one before it, if traffic is too slow for samples to measure it. */
export function slowAverage(
  steps: readonly Usage[],
  samples: readonly Load[],
  createdAt: number,
  readAt: number,
): Load | undefined {
  const recent = steps.filter(({ start }) => Date.parse(start) <= readAt).slice(-2);
  const sample = samples.findLast(({ isGap }) => !isGap);
  if (!recent[0] || !sample) return undefined;
  const start = Math.max(Date.parse(recent[0].start), createdAt);
  const average = loadOf(recent, sample.at, [start, readAt]);
  const rateOf = (load: Load): number => Math.max(load.inPerSecond, load.outPerSecond);
  // The average of a burst would go on showing traffic after it has ended.
  const hasBurst = samples.some((one) => one.at >= start && rateOf(one) > COARSE_RATE_MAX);
  return rateOf(average) < 1 && !hasBurst ? average : undefined;
}

function loadOf(steps: readonly Usage[], at: number, period: readonly [number, number]): Load {
  const seconds = Math.max((period[1] - period[0]) / 1_000, 1);
  return {
    at,
    period,
    connections: Math.max(...steps.map((step) => step.connections_peak)),
    inPerSecond: steps.reduce((sum, step) => sum + step.messages_in, 0) / seconds,
    outPerSecond: steps.reduce((sum, step) => sum + step.messages_out, 0) / seconds,
    storedBytes: Math.max(...steps.map((step) => step.stored_bytes_peak)),
  };
}

export interface Timeline {
  loads: readonly Load[];
  range: readonly [number, number];
}

/** The samples of the time before `now`, and the history wherever there are none. */
export function timelineOf(
  history: readonly Load[],
  samples: readonly Load[],
  now: number,
  lengthMs: number,
): Timeline {
  const isSampled = ({ at }: Load): boolean => samples.some((one) => one.at <= at && at - one.at < SAMPLE_GAP_MS);
  const all = [...history.filter((step) => !isSampled(step)), ...samples].sort((one, other) => one.at - other.at);
  const from = Math.min(Math.max(now - lengthMs, all[0]?.at ?? now), now - RANGE_MS_MIN);
  // The last load before the range lets the lines begin at its edge.
  const first = all.findLastIndex(({ at }) => at <= from);
  return { loads: all.slice(Math.max(first, 0)), range: [from, now] };
}

/** "14:05:09", or "14:00 to 14:05, average" for a step. */
export function labelOf({ at, period }: Load, summary: "average" | "peak"): string {
  if (!period) return formatTimeOfDay(at);
  const [start, end] = period.map((moment) => formatTimeOfDay(moment).replace(/:00$/, ""));
  return `${start} to ${end}, ${summary}`;
}
