import { type ReactNode, useMemo } from "react";
import { useFilter } from "../../../api/search";
import { visible } from "../../../format/text";
import { Chart } from "../../../parts/chart/Chart";
import type { ChartData, Point } from "../../../parts/chart/data";
import { READING } from "../../../parts/chart/reading";
import { CONTROL } from "../../../ui/Field";
import { formatInstant } from "../MessageRow";
import type { Received } from "./history";
import { numbersOf } from "./values";

const SPAN_MS_MIN = 10_000;

/** Devices may send only what has changed, so the fields of several messages are offered. */
const OFFERING_MESSAGES = 5;

/** One number of a topic's messages over time. It is left out if they have none. */
export function ValueChart({ messages }: { messages: readonly Received[] }): ReactNode {
  const [wanted, setWanted] = useFilter("field");
  const wantedPoints = usePoints(messages, wanted);
  const offered = new Set(messages.slice(-OFFERING_MESSAGES).flatMap((message) => [...numbersOf(message).keys()]));
  if (wantedPoints.length > 0) offered.add(wanted);
  const [first = ""] = offered;
  const field = offered.has(wanted) ? wanted : first;
  const points = usePoints(messages, field);
  const [oldest, newest] = [points[0], points.at(-1)];
  if (!oldest || !newest) return null;
  const range = [Math.min(oldest.at, newest.at - SPAN_MS_MIN), newest.at] as const;
  const data: ChartData = { series: [visible(field)], measure: READING, shape: "lines", points, range };
  const figure = (
    <div className="mt-1 flex items-center gap-3">
      <select
        aria-label="Field to chart"
        className={`${CONTROL} mono h-8 max-w-52`}
        value={field}
        onChange={(event) => setWanted(event.target.value)}
      >
        {[...offered].map((path) => (
          <option key={path} value={path}>
            {visible(path)}
          </option>
        ))}
      </select>
      <span className="font-semibold text-lg">{READING.format(newest.values[0] ?? 0)}</span>
    </div>
  );
  return <Chart id="values" title="Values" figure={figure} data={data} className="h-64" />;
}

/** Parses each message once for a field, and not at each refresh. */
function usePoints(messages: readonly Received[], field: string): Point[] {
  const pointsOf = useMemo(() => {
    const known = new WeakMap<Received, Point[]>();
    return (message: Received): Point[] => {
      const points = known.get(message) ?? pointIn(message, field);
      known.set(message, points);
      return points;
    };
  }, [field]);
  return useMemo(() => (field === "" ? [] : messages.flatMap(pointsOf)), [messages, field, pointsOf]);
}

function pointIn(message: Received, field: string): Point[] {
  const value = numbersOf(message).get(field);
  return value === undefined ? [] : [{ at: message.at, label: formatInstant(message.at), values: [value] }];
}
