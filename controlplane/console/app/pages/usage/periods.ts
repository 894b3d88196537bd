import type { Usage } from "tessera-sdk";
import { addMonths, monthOf } from "../../format/months";
import type { Choice } from "../../ui/fields";

const STEP_MS = { "5m": 300_000, "1h": 3_600_000, "1d": 86_400_000 };

/** The API keeps hours for 92 days. */
const HOURS_KEPT_MS = 90 * STEP_MS["1d"];

export const PERIOD_CHOICES: readonly Choice<string>[] = [
  { value: "1h", label: "Last hour" },
  { value: "24h", label: "Last 24 hours" },
  { value: "7d", label: "Last 7 days" },
  { value: "30d", label: "Last 30 days" },
  { value: "month", label: "This month" },
  { value: "last-month", label: "Last month" },
  { value: "days", label: "Custom range" },
];

/** What the user has chosen. The first and the last day, such as `2027-01-31`, only count for `days`. */
export interface Period {
  name: string;
  firstDay: string;
  lastDay: string;
}

/** A period as the API takes it. */
export interface TimeRange {
  step: keyof typeof STEP_MS;
  from: Date;
  to?: Date;
}

export function dayOf(moment: number): string {
  return new Date(moment).toISOString().slice(0, 10);
}

/** Reads the parameters of the address. What is missing or makes no sense gets its default. */
export function periodOf(name: string, firstDay: string, lastDay: string, now: number): Period {
  const valid = (day: string, daysAgo: number): string =>
    /^\d{4}-\d\d-\d\d$/.test(day) && !Number.isNaN(Date.parse(day)) ? day : dayOf(now - daysAgo * STEP_MS["1d"]);
  return {
    name: PERIOD_CHOICES.some(({ value }) => value === name) ? name : "24h",
    firstDay: valid(firstDay, 6),
    lastDay: valid(lastDay, 0),
  };
}

export function rangeOf({ name, firstDay, lastDay }: Period, now: number): TimeRange {
  // The API rounds the beginning down, and the running step is the last one.
  const last = (count: number, step: TimeRange["step"]): TimeRange => ({
    step,
    from: new Date(now - (count - 1) * STEP_MS[step]),
  });
  const daysOf = (month: string): TimeRange => ({
    step: "1d",
    from: new Date(month),
    to: new Date(addMonths(month, 1)),
  });
  switch (name) {
    case "1h":
      return last(12, "5m");
    case "7d":
      return last(7 * 24, "1h");
    case "30d":
      return last(30, "1d");
    case "month":
      return daysOf(monthOf(now));
    case "last-month":
      return daysOf(addMonths(monthOf(now), -1));
    case "days":
      return rangeOfDays(Date.parse(firstDay), Date.parse(lastDay), now);
    default:
      return last(24, "1h");
  }
}

function rangeOfDays(one: number, other: number, now: number): TimeRange {
  const [from, to] = [Math.min(one, other), Math.max(one, other) + STEP_MS["1d"]];
  const showsHours = to - from <= 7 * STEP_MS["1d"] && now - from < HOURS_KEPT_MS;
  return { step: showsHours ? "1h" : "1d", from: new Date(from), to: new Date(to) };
}

const utcDay = new Intl.DateTimeFormat("en-GB", { timeZone: "UTC", dateStyle: "medium" });

/** "27 Dec 2026" for a day, and else such as "27 Dec 2026, 14:00 to 15:00". Both are in UTC. */
export function labelOf({ start, end }: Usage): string {
  const day = utcDay.format(new Date(start));
  const time = (moment: string): string => new Date(moment).toISOString().slice(11, 16);
  return Date.parse(end) - Date.parse(start) === STEP_MS["1d"] ? day : `${day}, ${time(start)} to ${time(end)}`;
}
