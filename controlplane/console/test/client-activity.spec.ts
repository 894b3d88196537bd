import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { rowsOf } from "./support/tables";

const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 86_400 } };

function fact(page: Page, name: string) {
  return page
    .getByRole("term")
    .and(page.getByText(name, { exact: true }))
    .locator("+ dd");
}

test("clients are sorted, counted and searched, and stay listed during an upgrade", async ({
  page,
  customer,
  connect,
}) => {
  const login = await customer.addCredential("devices");
  for (const id of ["Pump-10", "pump-9", "meter"]) {
    const device = await connect(login, id, PERSISTENT);
    await device.subscribeAsync(id, { qos: 1 });
    await device.endAsync();
  }
  const backend = await connect(login, "backend");
  for (const topic of ["pump-9", "pump-9", "meter"]) await backend.publishAsync(topic, "x", { qos: 1 });

  await page.goto(customer.path("clients"));
  const ids = rowsOf(page, "Clients").getByRole("link");
  await expect(ids).toHaveText(["backend", "meter", "pump-9", "Pump-10"]);
  await expect(page.getByText("4 clients")).toBeVisible();
  await page.getByRole("radio", { name: "Longest queue" }).click();
  await expect(ids).toHaveText(["pump-9", "meter", "backend", "Pump-10"]);
  await page.getByRole("searchbox", { name: "Client ID or username" }).fill("UMP");
  await expect(ids).toHaveText(["pump-9", "Pump-10"]);
  await expect(page.getByText("2 clients")).toBeVisible();

  const problem = { status: 409, code: "upgrade_needed", detail: "not yet", request_id: "1" };
  await page.route(/\/v1\/.*\/clients\?.*sort=/, (route) => route.fulfill({ status: 409, json: problem }));
  await page.goto(customer.path("clients"));
  await expect(page.getByText("while the broker is being upgraded")).toBeVisible();
  await expect(ids).toHaveText(["meter", "pump-9", "Pump-10", "backend"]);
});

test("a new tenant sees a client's counts, will, denials and last disconnect", async ({
  page,
  customer,
  platform,
  connect,
  signInAs,
}) => {
  const { data: login } = await platform.createCredential(
    customer.tenant,
    {
      username: "camera",
      policy: { statements: [{ effect: "allow", actions: ["publish", "subscribe", "will"], topics: ["own/#"] }] },
    },
    { wait: "applied" },
  );
  const will = { topic: "own/state", payload: Buffer.from("<b>gone</b>"), qos: 1, retain: false } as const;
  const camera = await connect(login, "camera", { keepalive: 45, will, clean: true, properties: {} });
  await camera.subscribeAsync("own/echo");
  await expect(camera.subscribeAsync("other/#")).rejects.toThrow();
  for (let count = 0; count < 25; count++) await camera.publishAsync("other/video", "frame");
  await camera.publishAsync("own/echo", "hello", { qos: 1 });
  await camera.publishAsync("own/level", "7", { qos: 1 });

  await page.goto(customer.path("client?id=camera&tab=drops"));
  await expect(fact(page, "Published")).toHaveText("27");
  await expect(fact(page, "Received")).toHaveText("1");
  await expect(fact(page, "Denied")).toHaveText("26");
  await expect(fact(page, "Keep-alive")).toHaveText("45 seconds");
  await expect(rowsOf(page, "Denials and drops").filter({ hasText: "Publish denied" })).toContainText("other/video25");
  await expectAccessible(page);
  await page.getByRole("button", { name: "View payload" }).click();
  await expect(page.getByRole("dialog")).toContainText("<b>gone</b>");

  await signInAs("viewer", customer.organization);
  await page.reload();
  await expect(fact(page, "Last will")).toContainText("own/state");
  await expect(page.getByRole("button", { name: "View payload" })).toBeHidden();
  camera.stream.destroy();
  await expect(fact(page, "Last disconnect")).toContainText("The connection was lost.");
  await expect(fact(page, "Session")).toHaveText("No persistent session");
  await expect(fact(page, "Published")).toHaveText("27");
});

test("near limits are not shown as current while no node reports", async ({ page, signInAs }) => {
  await signInAs("platform-viewer");
  const data = [{ tenant: "acme", name: "connections", usage: 90, percent: 90 }];
  await page.route(/\/v1\/platform\/near-limits/, (route) => route.fulfill({ json: { data } }));
  await page.goto("/console/platform/near-limits");
  await expect(rowsOf(page, "Near limits")).toContainText(["90%"]);
  await page.route(/\/v1\/platform\/nodes/, (route) => route.fulfill({ json: { data: [] } }));
  await expect(page.getByText("Current usage is unavailable")).toBeVisible();
  await expect(page.getByText("90%")).toBeHidden();
});
