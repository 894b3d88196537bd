import { ChartColumn } from "lucide-react";
import type { ReactNode } from "react";
import type { Usage } from "tessera-sdk";
import { useRead } from "../../api/read";
import { Chart } from "../../parts/chart/Chart";
import type { ChartData } from "../../parts/chart/data";
import { Empty } from "../../ui/Empty";
import { Loaded } from "../../ui/Loaded";
import { Card } from "../../ui/Page";
import { amountOf, METERS, type Meter, totalOf } from "./meters";
import { labelOf, rangeOf } from "./periods";
import { REFRESH_MS, type UsageSource } from "./source";
import { UsageToolbar, usePeriod } from "./UsageToolbar";

export function UsageOverTime({ source }: { source: UsageSource }): ReactNode {
  const period = usePeriod();
  const read = useRead(
    [...source.key, "over time", period],
    async (api, signal) => (await source.read(api, { ...rangeOf(period, Date.now()), signal }).page()).data,
    { refreshMs: REFRESH_MS, keepsFormer: true },
  );
  return (
    <div aria-busy={read.isPlaceholderData} className="flex flex-col gap-4">
      <UsageToolbar source={source} />
      <Loaded read={read} skeleton={<MeterCharts steps={undefined} />}>
        {(steps) =>
          METERS.some((meter) => totalOf(steps, meter) > 0) ? (
            <MeterCharts steps={steps} />
          ) : (
            <Card>
              <NoUsage />
            </Card>
          )
        }
      </Loaded>
    </div>
  );
}

export function NoUsage(): ReactNode {
  return (
    <Empty icon={ChartColumn} title="No usage in this period">
      Try a longer period. New usage appears about a minute after a device connects.
    </Empty>
  );
}

function MeterCharts({ steps }: { steps: readonly Usage[] | undefined }): ReactNode {
  return (
    <div className="grid gap-4 md:grid-cols-2">
      {METERS.map((meter) => (
        <Chart
          key={meter.name}
          id={meter.name}
          title={meter.title}
          figure={
            <p className="h-8 font-semibold text-xl tracking-tight">
              {steps && meter.measure.format(totalOf(steps, meter))}
            </p>
          }
          data={steps && barsOf(steps, meter)}
          className="h-56"
        />
      ))}
    </div>
  );
}

function barsOf(steps: readonly Usage[], meter: Meter): ChartData {
  const points = steps.map((step) => ({
    at: Date.parse(step.start),
    label: labelOf(step),
    values: [amountOf(step, meter)],
  }));
  // A bar is centred on the start of its step, where the axis names it.
  const [first, last] = [points[0]?.at ?? 0, points.at(-1)?.at ?? 0];
  const half = (Date.parse(steps[0]?.end ?? "") - first) / 2;
  const range = [first - half, last + half] as const;
  return { series: [meter.title], measure: meter.measure, shape: "bars", isUtc: true, points, range };
}
