import { readdirSync, statSync } from "node:fs";
import { expectLoaded } from "./support/checks";
import { expect, test } from "./support/fixtures";

const FIRST_PAGE_BYTES_MAX = 250_000;
const ALL_BYTES_MAX = 2_000_000;

test("the first page loads at most 250 KB", async ({ page, ready, signInAs }) => {
  await signInAs("viewer", ready.organization);
  await page.goto(`/console/tenants/${ready.tenant}`);
  await expect(page.locator("canvas").first()).toBeVisible();
  await expectLoaded(page);
  const sizes = await page.evaluate(async () => {
    await document.fonts.ready;
    const entries = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    return (entries as PerformanceResourceTiming[])
      .filter(({ name }) => !name.includes("/v1/"))
      .map(({ encodedBodySize }) => encodedBodySize);
  });
  expect(Math.min(...sizes)).toBeGreaterThan(0);
  const bytes = sizes.reduce((sum, size) => sum + size);
  process.stdout.write(`The first page has ${bytes} bytes in ${sizes.length} files.\n`);
  expect(bytes).toBeLessThanOrEqual(FIRST_PAGE_BYTES_MAX);
});

test("all built files have at most 2 MB", () => {
  const bytes = readdirSync("dist").reduce((sum, name) => sum + statSync(`dist/${name}`).size, 0);
  expect(bytes).toBeLessThanOrEqual(ALL_BYTES_MAX);
});
