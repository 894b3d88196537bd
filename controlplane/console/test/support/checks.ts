import { type BrowserContext, expect, type Page } from "@playwright/test";
import axe from "axe-core";

const WCAG_2_2_AA = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];

/** Collects script errors, violations of the Content Security Policy, and dialogs, which only markup could open. */
export function watchForFaults(context: BrowserContext) {
  const faults: string[] = [];
  context.on("weberror", (fault) => faults.push(String(fault.error().stack)));
  context.on("dialog", (dialog) => {
    // The browser itself asks before a test leaves a form that it has filled in.
    if (dialog.type() === "beforeunload") return void dialog.accept();
    faults.push(`a script has opened a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  context.on("console", (message) => {
    // The browser logs each refusal of the API, and each connection that fails. Tests cause both on purpose.
    const isOfNetwork = /^Failed to load resource|^WebSocket connection to .* failed/.test(message.text());
    if (message.type() === "error" && !isOfNetwork) faults.push(message.text());
  });
  return faults;
}

/** Waits until the page has a heading, and nothing on it is loading. */
export async function expectLoaded(page: Page) {
  await expect(page.locator("h1")).toBeVisible();
  await expect(page.locator("[aria-busy=true]")).toHaveCount(0);
}

/** Checks what is shown now against WCAG 2.2 AA, and that it is no wider than the window. */
export async function expectAccessible(page: Page) {
  await expectLoaded(page);
  // A toast lies above the page for some seconds. The result must not depend on whether it is still there.
  await page.evaluate(() => {
    for (const button of document.querySelectorAll<HTMLElement>("[aria-label=Dismiss]")) button.click();
  });
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const violations = await page.evaluate(async (values) => {
    const options: axe.RunOptions = { runOnly: { type: "tag", values }, resultTypes: ["violations"], preload: false };
    const results = await (window as unknown as { axe: typeof axe }).axe.run(options);
    return results.violations.flatMap(({ id, nodes }) =>
      nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`),
    );
  }, WCAG_2_2_AA);
  expect(violations, page.url()).toEqual([]);
  const excess = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
  expect(excess, `pixels by which ${page.url()} is too wide`).toBe(0);
}
