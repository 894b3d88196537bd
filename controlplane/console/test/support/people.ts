import type { Browser, BrowserContextOptions, Page } from "@playwright/test";
import { expect } from "@playwright/test";
import { watchForFaults } from "./checks";

/** Lets somebody else act in a browser that has none of the test's cookies. */
export async function inSecondBrowser(
  browser: Browser,
  options: BrowserContextOptions,
  act: (page: Page) => Promise<void>,
) {
  const context = await browser.newContext(options);
  const faults = watchForFaults(context);
  try {
    await act(await context.newPage());
  } finally {
    await context.close();
  }
  expect(faults).toEqual([]);
}

/** Confirms the question that is open, after typing the name if it asks for one. */
export async function confirm(page: Page, button: string, name?: string) {
  const dialog = page.getByRole("dialog", { name: /\?$/ });
  if (name !== undefined) await dialog.getByRole("textbox").fill(name);
  await dialog.getByRole("button", { name: button, exact: true }).click();
  await expect(dialog).toBeHidden();
}

/** Clicks a button that asks first, and confirms. */
export async function clickAndConfirm(page: Page, button: string, name?: string) {
  await page.getByRole("button", { name: button, exact: true }).click();
  await confirm(page, button, name);
}

/** The secret or link that the page shows once. */
export function shownOnce(page: Page) {
  return page.locator("[data-shown-once] pre").innerText();
}
