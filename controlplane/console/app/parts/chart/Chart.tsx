import { Table2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useSearchParam } from "../../api/search";
import { Button } from "../../ui/Button";
import { Skeleton } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Card } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";
import type { ChartData, Measure, Point } from "./data";
import { Plot } from "./Plot";

interface Props {
  /** Names its table in the address. */
  id: string;
  title: string;
  /** Stands below the title, such as the sum. */
  figure?: ReactNode;
  /** It is `undefined` while it is loading. */
  data: ChartData | undefined;
  /** Gives it its height. */
  className: string;
}

/** A time series in a card. Its values are also a table, which serves the keyboard and screen readers. */
export function Chart({ id, title, figure, data, className }: Props): ReactNode {
  const [shownTable, showTable] = useSearchParam("table");
  return (
    <Card className={`flex flex-col gap-2 pb-2 ${className}`}>
      <div className="flex items-start gap-4">
        <div className="min-w-0 grow">
          <h2 className={`truncate ${figure === undefined ? "font-medium" : "text-muted"}`}>{title}</h2>
          {figure}
        </div>
        {data && data.series.length > 1 && <Legend series={data.series} />}
        <Button
          variant="quiet"
          isSmall
          icon={Table2}
          aria-label={`${title} as a table`}
          className="-m-1"
          onClick={() => showTable(id)}
        />
      </div>
      {data ? <Drawing title={title} data={data} /> : <Skeleton className="mb-2 grow" />}
      {data && shownTable === id && (
        <Panel title={title} onClose={() => showTable(undefined)}>
          <PointTable title={title} data={data} />
        </Panel>
      )}
    </Card>
  );
}

function Legend({ series }: Pick<ChartData, "series">): ReactNode {
  return (
    <ul className="flex h-5 items-center gap-3 text-muted text-xs">
      {series.map((name, index) => (
        <li key={name} className="flex items-center gap-1.5">
          <span className={`w-4 border-t-2 ${index === 0 ? "border-accent" : "border-muted border-dashed"}`} />
          {name}
        </li>
      ))}
    </ul>
  );
}

function Drawing({ title, data }: { title: string; data: ChartData }): ReactNode {
  const [hovered, setHovered] = useState<number>();
  const point = hovered === undefined ? undefined : data.points[hovered];
  return (
    <div role="img" aria-label={`Chart: ${title}`} className="relative grow">
      <Plot data={data} onHover={setHovered} />
      {point && <Readout point={point} data={data} />}
    </div>
  );
}

/** It stands on the other side of the chart than its point, so it never covers it. */
function Readout({ point, data: { series, measure, range } }: { point: Point; data: ChartData }): ReactNode {
  const side = point.at > (range[0] + range[1]) / 2 ? "left-8" : "right-2";
  return (
    <div
      className={`pointer-events-none absolute top-0 rounded-md border bg-surface px-2 py-1.5 text-xs shadow-md ${side}`}
    >
      <p className="text-muted">{point.label}</p>
      {series.map((name, index) => (
        <p key={name} className="mt-0.5 flex justify-between gap-4">
          {name} <span className="font-medium">{formatValue(point.values[index], measure)}</span>
        </p>
      ))}
    </div>
  );
}

function PointTable({ title, data: { series, measure, points } }: { title: string; data: ChartData }): ReactNode {
  const columns: Column<Point>[] = [
    { title: "Time", cell: ({ label }) => label, wraps: true, width: "w-1/2" },
    ...series.map((name, index) => ({
      title: name,
      isNumber: true,
      cell: ({ values }: Point) => formatValue(values[index], measure),
    })),
  ];
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll the panel
    <div tabIndex={0} className="rounded-lg">
      <Table label={title} columns={columns} rows={points.toReversed()} rowKey={({ at }) => at} />
    </div>
  );
}

function formatValue(value: number | undefined, measure: Measure): string {
  return value === undefined ? "No data" : measure.format(value);
}
