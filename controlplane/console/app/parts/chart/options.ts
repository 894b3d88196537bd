import uPlot from "uplot";
import { type ChartData, ticksUpTo } from "./data";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const DASHES = [4, 3];
const END_DOT_PX = 6;

/** What uPlot must be built anew for. */
export type Look = Pick<ChartData, "measure" | "shape" | "isUtc"> & { seriesCount: number };

/** A canvas cannot use the theme's variables, so they are looked up each time that it is drawn. */
function themed(name: string, opacity = ""): () => string {
  return () => {
    const color = getComputedStyle(document.documentElement).getPropertyValue(`--color-${name}`).trim();
    // The built style sheet has `#fff` for `#ffffff`.
    return color.replace(/^#(.)(.)(.)$/, "#$1$1$2$2$3$3") + opacity;
  };
}

export function plotOptions(look: Look, onHover: (index: number | undefined) => void): uPlot.Options {
  const { measure, seriesCount, isUtc = false } = look;
  const axis = { stroke: themed("muted"), font: "12px Geist, system-ui, sans-serif", ticks: { show: false } };
  let ticks = [0, 1];
  const fitAxis = (_: uPlot, lowest: number | null, highest: number | null): [number, number] => {
    ticks = measure.fitTicks?.(lowest ?? 0, highest ?? 0) ?? ticksUpTo(highest ?? 0, measure);
    return [Math.min(...ticks), Math.max(...ticks)];
  };
  return {
    width: 0,
    height: 0,
    ms: 1,
    // Half of a time's label must fit to the right of the last value.
    padding: [8, 26, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 7 }, bind: { dblclick: () => null } },
    ...(isUtc && { tzDate: (at) => uPlot.tzDate(new Date(at), "Etc/UTC") }),
    scales: {
      x: { range: (_, from, to) => [from, to] },
      y: { range: fitAxis },
    },
    axes: [
      {
        ...axis,
        size: 26,
        gap: 8,
        space: 62,
        grid: { show: false },
        values: (_, moments, __, ___, distance) => moments.map((at) => formatTick(at, distance, isUtc)),
      },
      {
        ...axis,
        size: (_, texts) => 12 + 7 * Math.max(2, ...(texts ?? []).map((text) => text.length)),
        grid: { stroke: themed("line"), width: 1 },
        splits: () => ticks,
        values: (_, values) => values.map(measure.formatTick),
      },
    ],
    series: [{}, ...Array.from({ length: seriesCount }, (_, index) => seriesOptions(look, index))],
    hooks: { setCursor: [(plot) => onHover(plot.cursor.idx ?? undefined)] },
  };
}

function seriesOptions({ shape }: Look, index: number): uPlot.Series {
  if (shape === "bars") {
    const paths = uPlot.paths.bars?.({ size: [0.7, 28, 1] });
    return { paths, width: 0, stroke: themed("accent"), fill: themed("accent"), points: { show: false } };
  }
  const stroke = themed(index === 0 ? "accent" : "muted");
  return {
    stroke,
    width: 1.5,
    // The area would reach to zero, which lies above a negative line.
    fillTo: (plot) => plot.scales.y?.min ?? 0,
    ...(index === 0 ? { fill: themed("accent", "14") } : { dash: DASHES.map((dash) => dash * devicePixelRatio) }),
    // A dot marks the newest value. It is all that there is to see of a line with one point.
    points: { show: false, size: END_DOT_PX, fill: stroke, filter: (plot) => [plot.data[0].length - 1] },
  };
}

function formatTick(at: number, distanceMs: number, isUtc: boolean): string {
  const timeZone = isUtc ? "UTC" : undefined;
  const timeStyle = distanceMs < MINUTE_MS ? "medium" : "short";
  const time = new Date(at).toLocaleTimeString("en-GB", { timeZone, timeStyle });
  if (distanceMs < DAY_MS && time !== "00:00") return time;
  return new Date(at).toLocaleDateString("en-GB", { timeZone, day: "numeric", month: "short" });
}
