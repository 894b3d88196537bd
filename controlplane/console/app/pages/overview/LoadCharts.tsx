import type { ReactNode } from "react";
import { Chart } from "../../parts/chart/Chart";
import { BYTES, type ChartData, COUNT, type Measure, RATE } from "../../parts/chart/data";
import { type Load, labelOf, type Timeline } from "./timeline";

interface Props {
  timeline: Timeline | undefined;
  lacksHistory: boolean;
}

export function LoadCharts({ timeline, lacksHistory }: Props): ReactNode {
  const lines = (series: string[], measure: Measure, values: (load: Load) => number[]): ChartData | undefined =>
    timeline && {
      series,
      measure,
      shape: "lines",
      range: timeline.range,
      points: timeline.loads.map((load) => ({
        at: load.at,
        label: labelOf(load, measure === RATE ? "average" : "peak"),
        values: values(load),
      })),
    };
  return (
    <div className="flex flex-col gap-2">
      <div className="grid gap-4 sm:grid-cols-2 xl:grid-cols-3">
        <Chart
          id="messages"
          title="Messages per second"
          data={lines(["In", "Out"], RATE, (load) => [load.inPerSecond, load.outPerSecond])}
          className="min-h-64 sm:col-span-2 xl:row-span-2"
        />
        <Chart
          id="connections"
          title="Connections"
          data={lines(["Connections"], COUNT, (load) => [load.connections])}
          className="h-42"
        />
        <Chart
          id="stored"
          title="Stored bytes"
          data={lines(["Stored"], BYTES, (load) => [load.storedBytes])}
          className="h-42"
        />
      </div>
      <p className="text-muted text-xs">
        While this page is open, it adds a value every 5 seconds, with rates rounded up.{" "}
        {lacksHistory ? "Earlier values could not be read." : "Earlier values are averages and peaks of five minutes."}
      </p>
    </div>
  );
}
