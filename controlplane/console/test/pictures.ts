// Makes the pictures of the README and of docs/console.md: npm run pictures
import type { Page } from "@playwright/test";
import { expectLoaded } from "./support/checks";
import { expect, test } from "./support/fixtures";

/** The overview's charts grow for this long before their picture is taken. */
const CHARTS_GROW_MS = 200_000;

async function save(page: Page, name: string) {
  await expectLoaded(page);
  await page.mouse.move(0, 0);
  await page.screenshot({ path: `../../docs/pictures/${name}.png` });
}

test.use({ viewport: { width: 1280, height: 900 } });

test("pictures of the demo", async ({ page, context, platform, ready }) => {
  test.setTimeout(3 * CHARTS_GROW_MS);
  const tenant = `/console/tenants/${ready.tenant}`;
  await page.goto(`/console/link#token=${(await platform.createSignInLink(ready.admin.email)).data.token}`);
  await expect(page.getByRole("heading", { name: "Overview" })).toBeVisible();
  await page.waitForTimeout(CHARTS_GROW_MS);
  await save(page, "overview");

  const other = await context.newPage();
  await other.goto(`${tenant}/start`);
  await other.getByRole("button", { name: "Create credential" }).click();
  await expect(other.getByText(/^Waiting for/)).toBeVisible();
  await save(other, "start");

  await other.goto(`${tenant}/explain?client_id=tracker-05&topic=devices/tracker-05/command`);
  await save(other, "explain");

  await other.goto("/console/platform/cluster");
  await save(other, "cluster");

  await other.emulateMedia({ colorScheme: "dark" });
  await other.goto(`${tenant}/workbench`);
  await other.getByRole("button", { name: "Connect", exact: true }).click();
  await other.getByRole("textbox", { name: "Topic filter" }).fill("devices/+/telemetry");
  await other.getByRole("button", { name: "Subscribe", exact: true }).click();
  await expect(other.getByText(/^[2-9]\d received$/)).toBeVisible();
  await save(other, "workbench");
});
