const UNITS = [
  ["d", 86_400],
  ["h", 3_600],
  ["min", 60],
  ["s", 1],
] as const;

/** From this age on, a date says more than a distance. */
const DISTANCE_SECONDS_MAX = 30 * 86_400;

const date = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });
const utcDate = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeZone: "UTC" });
const dateAndTime = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" });
const timeOfDay = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

type Moment = string | number | Date;

/** "27 Dec 2026", in the browser's time zone, like all times. */
export function formatDate(moment: Moment): string {
  return date.format(new Date(moment));
}

/** "27 December 2026", for a document that must be the same for every reader. */
export function formatUtcDate(moment: Moment): string {
  return utcDate.format(new Date(moment));
}

/** "27 Dec 2026, 14:05:09 UTC" */
export function formatDateTime(moment: Moment): string {
  return dateAndTime.format(new Date(moment));
}

/** "14:05:09" */
export function formatTimeOfDay(moment: Moment): string {
  return timeOfDay.format(new Date(moment));
}

/** "CET" or "GMT-5": the browser's time zone, for times that are shown without one. */
export function timeZoneName(): string {
  return dateAndTime.formatToParts().find(({ type }) => type === "timeZoneName")?.value ?? "local time";
}

/** "1 h 30 min": the two largest units. */
export function formatDuration(seconds: number): string {
  const parts: string[] = [];
  let rest = Math.round(seconds);
  for (const [unit, length] of UNITS) {
    if (rest >= length) parts.push(`${Math.floor(rest / length)}\u00a0${unit}`);
    rest %= length;
  }
  return parts.slice(0, 2).join(" ") || "0\u00a0s";
}

/** "5 min ago", "in 2 d", or the date. */
export function formatDistance(moment: Moment, now: number): string {
  const seconds = (new Date(moment).getTime() - now) / 1000;
  const distance = Math.abs(seconds);
  if (distance > DISTANCE_SECONDS_MAX) return formatDate(moment);
  // This also hides a small difference between the clocks of browser and server.
  if (distance < 10) return "just now";
  const [unit, length] = UNITS.find(([, length]) => distance >= length) ?? UNITS[3];
  const amount = `${Math.round(distance / length)}\u00a0${unit}`;
  return seconds < 0 ? `${amount} ago` : `in ${amount}`;
}
