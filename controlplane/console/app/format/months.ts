const monthAndYear = new Intl.DateTimeFormat("en-GB", { timeZone: "UTC", month: "long", year: "numeric" });

/** The calendar month in UTC as the API names it, such as `2027-01`. */
export function monthOf(moment: string | number): string {
  return new Date(moment).toISOString().slice(0, 7);
}

export function isMonth(text: string): boolean {
  return /^2\d{3}-(0[1-9]|1[0-2])$/.test(text);
}

export function addMonths(month: string, count: number): string {
  const first = new Date(month);
  return monthOf(first.setUTCMonth(first.getUTCMonth() + count));
}

/** "January 2027" */
export function formatMonth(month: string): string {
  return monthAndYear.format(new Date(month));
}

/** The months from `first` on that are before `end`. */
export function monthsBetween(first: string, end: string): string[] {
  const months: string[] = [];
  for (let month = first; month < end; month = addMonths(month, 1)) months.push(month);
  return months;
}
