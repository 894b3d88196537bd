import type { ReactNode } from "react";
import { timeZoneName } from "../../format/time";
import { Chart } from "../../parts/chart/Chart";
import { BYTES, type ChartData, COUNT, type Measure, RATE, RATE_PER_MINUTE } from "../../parts/chart/data";
import type { Figures } from "./figures";
import { type Load, labelOf, type Timeline } from "./timeline";

interface Props {
  figures: Figures;
  lacksHistory: boolean;
}

function lines(
  timeline: Timeline | undefined,
  series: string[],
  measure: Measure,
  values: (load: Load) => number[],
): ChartData | undefined {
  if (!timeline) return undefined;
  const summary = measure === RATE || measure === RATE_PER_MINUTE ? "average" : "peak";
  const points = timeline.loads.map((load) => ({
    at: load.at,
    label: labelOf(load, summary),
    values: load.isGap ? [] : values(load),
  }));
  return { series, measure, shape: "lines", range: timeline.range, points };
}

export function LoadCharts({ figures: { levels, rates, average }, lacksHistory }: Props): ReactNode {
  const [measure, seconds] = average ? [RATE_PER_MINUTE, 60] : [RATE, 1];
  return (
    <div className="flex flex-col gap-2">
      <div className="grid gap-4 sm:grid-cols-2 xl:grid-cols-3">
        <Chart
          id="messages"
          title={average ? "Messages per minute" : "Messages per second"}
          data={lines(rates, ["In", "Out"], measure, (load) => [
            load.inPerSecond * seconds,
            load.outPerSecond * seconds,
          ])}
          className="min-h-64 sm:col-span-2 xl:row-span-2"
        />
        <Chart
          id="connections"
          title="Connections"
          data={lines(levels, ["Connections"], COUNT, (load) => [load.connections])}
          className="h-42"
        />
        <Chart
          id="stored"
          title="Stored bytes"
          data={lines(levels, ["Stored"], BYTES, (load) => [load.storedBytes])}
          className="h-42"
        />
      </div>
      <p className="text-muted text-xs">
        Times are in {timeZoneName()}. This page updates every 5 seconds, and values can be a minute old.{" "}
        {average && "Slow traffic is averaged over the last 5 to 10 minutes. "}
        {lacksHistory ? "History could not be loaded." : "Earlier values are 5-minute averages and peaks."}
      </p>
    </div>
  );
}
