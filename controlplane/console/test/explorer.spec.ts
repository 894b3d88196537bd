import type { Page, WebSocketRoute } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";

const MARKUP = "<img src=x onerror=alert(1)>";
const APPLIED = { wait: "applied" } as const;

function explorerOf(page: Page) {
  return {
    status: page.getByRole("status", { name: "Connection" }),
    rows: page.getByRole("treeitem"),
    details: page.getByRole("region", { name: "Selected topic" }),
    bar: page.getByRole("region", { name: "Background activity" }),
    click: (name: string) => page.getByRole("button", { name, exact: true }).click(),
    follow: (name: string) => page.getByRole("link", { name, exact: true }).click(),
  };
}

test("on the plan free, the explorer shows values, changes, history and a chart", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { status, rows, details, click, follow } = explorerOf(page);
  const slug = uniqueName("free");
  await platform.createTenant({ slug, plan: "free", organization: customer.organization }, APPLIED);
  const device = await connect((await platform.createCredential(slug, { username: "d" }, APPLIED)).data, "d");
  const send = (celsius: number) =>
    device.publishAsync("site/freezer/state", JSON.stringify({ fan: 1, air: { celsius }, note: MARKUP }), { qos: 1 });
  await device.publishAsync(`tags/${MARKUP}`, "kept", { qos: 1, retain: true });
  await page.goto(`/console/tenants/${slug}/explorer`);
  await expect(rows).toContainText(["tags", `${MARKUP}kept`]);
  await send(-18.25);
  await send(-17.5);
  await expect(page.getByText("3 messages")).toBeVisible();
  for (const key of ["f", "ArrowLeft", "ArrowRight", "ArrowDown", "Enter"]) await page.getByRole("tree").press(key);
  await expect(details.locator("pre")).toContainText('"celsius": -17.5');
  await expect(page.getByRole("main").locator("img")).toHaveCount(0);
  await expectAccessible(page);

  await follow("Changes");
  await expect(details.getByRole("deletion")).toHaveText('"celsius": -18.25');
  await expect(details.getByRole("insertion")).toHaveText('"celsius": -17.5');
  await page.getByLabel("Field to chart").selectOption("air.celsius");
  await click("Values as a table");
  await expect(page.getByRole("row")).toContainText(["air.celsius", "-17.5", "-18.25"]);
  await click("Close");
  await page.setViewportSize({ width: 390, height: 800 });
  await page.emulateMedia({ colorScheme: "dark" });
  await expectAccessible(page);

  await follow("Payload");
  await details.getByRole("button", { name: "-18.25" }).click();
  await send(4);
  await expect(page.getByText("4 messages")).toBeVisible();
  await expect(details.locator("pre")).toContainText("-18.25");
  await click("Show latest");
  await expect(details.locator("pre")).toContainText('"celsius": 4');
  await click("Auto-refresh on");
  await expect(status).toContainText("Display paused");
  await send(5);
  await click("Auto-refresh off");
  await expect(details.locator("pre")).toContainText('"celsius": 5');
  await page.getByRole("searchbox").fill("KEPT");
  await expect(rows).toHaveText([/tags/, /kept/]);
  await click("Clear");
  await expect(page.getByText("No topics yet")).toBeVisible();
});

test("it runs on other pages until a stop, another tenant or a sign-out", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { status, rows, details, bar, click, follow } = explorerOf(page);
  const expectDisconnected = (tenant: string) =>
    expect.poll(async () => (await platform.getReceivers(tenant, "x")).data.clients).toBe(0);
  const device = await connect(await customer.addCredential("d"), "d");
  await page.goto(customer.path("explorer"));
  await expect(status).toContainText("Live");
  await expect(bar).toBeHidden();
  await device.publishAsync("door", "open");
  await rows.click();
  await page.getByLabel("Breadcrumb").getByRole("link", { name: "Acme Corporation" }).click();
  await expect(bar).toContainText("count toward usage");
  await expectAccessible(page);
  await device.publishAsync("door", "shut");
  await follow("Open");
  await expect(details.getByRole("listitem")).toContainText(["shut", "open"]);

  await follow("Limits");
  await bar.getByRole("button", { name: "Stop" }).click();
  await expectDisconnected(customer.tenant);
  await follow("Topic explorer");
  await expect(status).toContainText("Stopped");
  await expect(details).toContainText("shut");
  await click("Start");
  await expect(status).toContainText("Live");

  const other = uniqueName("other");
  await platform.createTenant({ slug: other, plan: "pro", organization: customer.organization }, APPLIED);
  await page.evaluate((path) => history.pushState({}, "", path), `/console/tenants/${other}/bans`);
  await expectDisconnected(customer.tenant);
  await follow("Topic explorer");
  await expect(status).toContainText("Live");
  await expect(page.getByText("No topics yet")).toBeVisible();
  await click("Sign out");
  await expectDisconnected(other);
});

test("another user gets nothing of what the former one has received", async ({ page, customer, connect, signInAs }) => {
  const { status, rows } = explorerOf(page);
  const device = await connect(await customer.addCredential("d"), "d");
  await device.publishAsync("door", "open", { qos: 1, retain: true });
  await page.clock.install();
  await page.goto(customer.path("explorer"));
  await expect(status).toContainText("Live");
  await device.publishAsync("private", "1");
  await expect(rows).toHaveCount(2);
  await signInAs("owner", customer.organization);
  await page.clock.fastForward(5_000);
  await page.evaluate(() => dispatchEvent(new Event("visibilitychange")));
  await expect(rows.filter({ hasText: "private" })).toHaveCount(0);
});

test("it tells of a lost connection and of a filter that does not work", async ({ page, customer, connect }) => {
  const { status, rows, click } = explorerOf(page);
  const device = await connect(await customer.addCredential("d"), "d");
  for (const topic of ["a", "b"]) await device.publishAsync(topic, "on", { qos: 1, retain: true });
  let server: WebSocketRoute | undefined;
  let isReachable = true;
  await page.routeWebSocket(/mqtt/, (socket) => {
    if (isReachable) server = socket.connectToServer();
    else void socket.close();
  });
  await page.goto(customer.path("explorer"));
  await expect(rows).toHaveCount(2);
  isReachable = false;
  await server?.close();
  await expect(status).toContainText("Values may be out of date");
  await device.publishAsync("b", "off", { qos: 1, retain: true });
  isReachable = true;
  await expect(status).toContainText("earlier messages may be missing");
  await expect(rows).toContainText(["on1", "off2"]);

  const apply = async (filter: string) => {
    await page.getByLabel("Topic filter").fill(filter);
    await click("Apply");
  };
  await apply("$share/workers/#");
  await expect(page.getByRole("alert")).toContainText("would take messages away");
  await apply("$SYS/nothing");
  await expect(page.getByRole("alert")).toContainText("Subscription refused");
  await apply("b");
  await expect(rows).toHaveText([/off/]);
  await page.reload();
  await expect(page.getByLabel("Topic filter")).toHaveValue("b");
});

test("it tells when the broker has dropped messages for it", async ({ page, customer, platform, connect }) => {
  await platform.patchQuotas(
    customer.tenant,
    { quotas: { client_deliveries_per_second: { limit: 1 } } },
    { ...APPLIED, ifMatch: "*" },
  );
  const device = await connect(await customer.addCredential("d"), "d");
  await page.goto(customer.path("explorer"));
  await expect(explorerOf(page).status).toContainText("Live");
  await Promise.all(Array.from({ length: 300 }, () => device.publishAsync("flood", "x".repeat(16_000))));
  await expect(page.getByText("Some messages did not reach the explorer")).toBeVisible();
});

test("of 10,000 topics, only those in view are rendered", async ({ page, customer, connect }) => {
  const { status, rows, details } = explorerOf(page);
  const device = await connect(await customer.addCredential("d"), "d");
  await page.goto(customer.path("explorer"));
  await expect(status).toContainText("Live");
  // Each part fits into what the broker holds for a slow client.
  for (let sent = 0; sent < 10_000;) {
    await Promise.all(Array.from({ length: 1_000 }, () => device.publishAsync(`m/${++sent}`, "on")));
    await expect(rows.first()).toContainText(`${sent.toLocaleString("en")} topics`);
  }
  expect(await rows.count()).toBeLessThan(40);
  for (const key of ["End", "Enter"]) await page.getByRole("tree").press(key);
  await expect(details).toContainText("m/10000");
  await expect(page.getByRole("treeitem", { selected: true })).toBeInViewport();
  await page.getByRole("searchbox").fill("m/7777");
  await expect(rows).toHaveCount(2);
});
