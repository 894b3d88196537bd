import type { Page } from "@playwright/test";

/** The rows of a table, without its head. */
export function rowsOf(page: Page, table: string) {
  return page.getByRole("table", { name: table, exact: true }).locator("tbody").getByRole("row");
}
