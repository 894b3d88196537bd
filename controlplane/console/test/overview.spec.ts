import { text } from "node:stream/consumers";
import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

async function downloadCsv(page: Page) {
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download CSV" }).click();
  const [header = [], ...rows] = (await text(await (await download).createReadStream()))
    .trim()
    .split(/\r?\n/)
    .map((line) => line.replaceAll('"', "").split(","));
  return rows.map((row) => Object.fromEntries(header.map((name, index) => [name, row[index]])));
}

test("the overview and the usage count a real device", async ({ page, customer, platform, connect }) => {
  const main = page.getByRole("main");
  const login = await customer.addCredential("pump");
  await expect(connect({ username: `${customer.tenant}.pump`, password: "wrong" }, "<b>door</b>")).rejects.toThrow();
  await page.goto(customer.path());
  await expect(main.getByRole("link", { name: "Get started" })).toHaveAttribute("href", customer.path("start"));

  const device = await connect(login, "pump");
  for (const payload of ["1", "2", "3"]) await device.publishAsync("level", payload, { qos: 1 });
  await expect(main.getByRole("term").filter({ hasText: "Connections" }).locator("+ dd")).toHaveText("1");
  await expect(main.getByRole("listitem").filter({ hasText: "1 of 10,000" })).toContainText("Connections");
  await expect(main.getByText("<b>door</b>", { exact: true })).toBeVisible();
  await page.getByRole("img", { name: "Chart: Connections" }).hover();
  await expect(page.getByRole("img", { name: "Chart: Connections" })).toContainText(/Connections \d/);
  await page.getByRole("button", { name: "Connections as a table" }).click();
  await expect(page.getByRole("table", { name: "Connections" }).getByRole("cell").nth(1)).toHaveText("1");
  await expectAccessible(page);

  const reported = async () => (await platform.getTenantUsage(customer.tenant, { by: "tenant" }).page()).data[0];
  await expect.poll(reported).toMatchObject({ messages_in: 3 });
  await page.goto(customer.path("usage"));
  await page.getByLabel("Period").selectOption("Last 30 days");
  await expect(page.getByLabel("Period")).toHaveValue("30d");
  await expect(page.getByRole("heading", { name: "Messages in" }).locator("+ p")).toHaveText("3");
  const days = await downloadCsv(page);
  expect(days.length).toBeGreaterThanOrEqual(30);
  expect(days.reduce((sum, day) => sum + Number(day.messages_in), 0)).toBe(3);

  await page.goto(`/console/organizations/${customer.organization}/usage?tab=tenants`);
  await expect(page.getByRole("row", { name: customer.tenant }).getByRole("cell").nth(1)).toHaveText("3");
  expect(await downloadCsv(page)).toMatchObject([{ tenant_slug: customer.tenant, messages_in: "3" }]);
});

test("the platform sees which tenants cause the load", async ({ page, signInAs, ready }) => {
  await signInAs("platform-viewer");
  await page.goto("/console/platform/usage");
  await page.getByLabel("Sort order").selectOption("Sort by connection minutes");
  await expect(page.getByRole("columnheader").nth(1)).toHaveText("Connection minutes");
  await page.getByRole("link", { name: ready.tenant, exact: true }).click();
  await expect(page.getByRole("img", { name: "Chart: Messages in" })).toBeVisible();
});

test("while no node responds, the last report is not shown as the present", async ({ page, customer, connect }) => {
  const connections = page.getByRole("term").filter({ hasText: "Connections" }).locator("+ dd");
  const banner = page.getByRole("alert").filter({ hasText: "The broker is not responding" });
  await connect(await customer.addCredential("pump"), "pump");
  await page.goto(customer.path());
  await expect(connections).toHaveText("1");

  // Other tests need the nodes. Without them, the API gives this answer, and goes on giving the last usage.
  const problem = { status: 503, code: "nodes_unavailable", detail: "no node has answered", request_id: "1" };
  await page.route(/\/v1\/tenants\/[^/]+\/(clients|drops)/, (route) => route.fulfill({ status: 503, json: problem }));
  await expect(banner).toBeVisible();
  await expect(connections).toHaveText("–");
  await expect(page.getByText("1 of 10,000")).toBeHidden();
  await page.getByRole("button", { name: "Connections as a table" }).click();
  await expect(page.getByRole("table", { name: "Connections" }).getByRole("cell").nth(1)).toHaveText("No data");
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: "Limits", exact: true }).click();
  await expect(
    page
      .getByRole("row", { name: /^Connections .*10,000$/ })
      .first()
      .getByRole("cell")
      .nth(2),
  ).toHaveText("–");
  await expect(banner).toBeVisible();

  await page.unrouteAll();
  await page.goBack();
  await expect(connections).toHaveText("1");
  await expect(banner).toBeHidden();
});

test("denied publishes show on the overview and on their client", async ({ page, customer, platform, connect }) => {
  const credential = { username: "camera", policy: { statements: [] } };
  const { data: login } = await platform.createCredential(customer.tenant, credential, { wait: "applied" });
  const camera = await connect(login, "camera");
  await expect(camera.publishAsync("<b>video</b>", "frame", { qos: 1 })).rejects.toThrow("Not authorized");
  const notice = page.getByRole("status").filter({ hasText: "Publishes were denied" });

  await page.goto(customer.path());
  await expect(page.getByRole("main").getByRole("heading", { level: 2 }).first()).toHaveText("Broker address");
  await expect(notice).toContainText("from camera on <b>video</b>");
  await notice.getByRole("link").click();
  await page.getByRole("link", { name: "camera" }).click();
  await expect(notice).toContainText("The policy does not allow publishing");
  await expectAccessible(page);

  await page.getByRole("link", { name: "Limits", exact: true }).click();
  await page.getByRole("link", { name: "View recent drops" }).click();
  await expect(page.getByRole("table", { name: "Drops by client" })).toContainText("Publish denied for camera");
  await expectAccessible(page);
});
