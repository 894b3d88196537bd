import type { Invoice } from "tessera-sdk";

/** The total at the month's end. Gives `undefined` until a day of usage supports it, and once the month has ended. */
export function forecastOf({ forecast, forecast_pending }: Invoice): number | undefined {
  return forecast_pending ? undefined : (forecast ?? undefined);
}
