import { expect, type Locator, type Page } from "@playwright/test";

export const APPLIED = { wait: "applied" } as const;

export function button(within: Page | Locator, name: string) {
  return within.getByRole("button", { name, exact: true });
}

export function field(within: Page | Locator, name: string | RegExp) {
  return within.getByRole("textbox", { name, exact: true });
}

export function dialog(page: Page, name: string) {
  return page.getByRole("dialog", { name, exact: true });
}

/** Saves the form of a panel, and waits until the panel shows the result. */
export async function save(panel: Locator) {
  await button(panel, "Save").click();
  await expect(panel.getByRole("link", { name: "Edit" })).toBeVisible();
}

/** Deletes what a panel shows. `choose` may change the options of the confirmation. */
export async function deleteShown(panel: Locator, name: string, choose?: (confirmation: Locator) => Promise<void>) {
  await button(panel, "Delete").click();
  const confirmation = panel.page().getByRole("dialog", { name: /^Delete this/ });
  await choose?.(confirmation);
  await confirmation.getByRole("textbox").fill(name);
  await button(confirmation, "Delete").click();
  await expect(panel).toBeHidden();
}

export async function shownSecret(within: Locator) {
  return within.getByText(/^(tsd|whsec_)\S{20,}$/).innerText();
}
