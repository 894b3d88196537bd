import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { databaseUrlOf, type Ready } from "./installation";

export function billingSql(ready: Ready, text: string) {
  return execFileSync("psql", [databaseUrlOf(ready), "-XAtqc", text], { encoding: "utf8" }).trim();
}

/** Chooses the date of billing in an installation that no other test uses. */
export function billingCalendar(ready: Ready) {
  const sql = (text: string) => billingSql(ready, text);
  sql(readFileSync("../api/tests/api/billing/calendar.sql", "utf8"));

  /** Returns when the job that closes invoices has done all that is due on this date. */
  return async (date: string) => {
    const job = "name = 'close_invoices'";
    sql(`select set_billing_time('${date}Z')`);
    sql(`update jobs set due_at = now() where ${job}`);
    await expect
      .poll(() => sql(`select due_at = scheduled_at + interval '60 seconds' from jobs where ${job}`))
      .toBe("t");
  };
}
