import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";

test("an owner caps a limit, and a device feels it", async ({ page, customer, connect }) => {
  const login = await customer.addCredential("pump");
  const panel = page.getByRole("dialog", { name: "Connections" });
  await page.goto(customer.path("limits?limit=connections"));
  await panel.getByLabel("At most").fill("0");
  await panel.getByRole("button", { name: "Save cap" }).click();
  await expect(panel.getByLabel("At most")).toHaveAccessibleDescription(/Must be at least 1/);
  await expectAccessible(page);
  await panel.getByLabel("At most").fill("1");
  await panel.getByRole("button", { name: "Save cap" }).click();
  await expect(panel).toBeHidden();
  await connect(login, "first");
  await expect(connect(login, "second")).rejects.toThrow("Quota exceeded");

  await page.getByRole("radio", { name: "Capped" }).click();
  await page
    .getByRole("row", { name: /^Connections.*Capped/ })
    .getByRole("link")
    .click();
  await panel.getByRole("button", { name: "Remove cap" }).click();
  await expect(page.getByText("No caps")).toBeVisible();
  await connect(login, "second");
});

test("an owner suspends a tenant, and no list shows it as healthy", async ({ page, customer, platform, connect }) => {
  const { organization, tenant } = customer;
  const login = await customer.addCredential("pump");
  await platform.createTenant({ slug: uniqueName("a"), plan: "pro", organization });
  await page.goto(customer.path("settings"));
  await page.getByRole("button", { name: "Suspend" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Suspend" }).click();
  await expect(page.getByText("Its organization has suspended it.")).toBeVisible();
  await expect(page.getByText("Tenant suspended.")).toBeVisible();
  await expect(connect(login, "pump")).rejects.toThrow();

  await page.goto(`/console/organizations/${organization}/health`);
  const rows = page.getByRole("table", { name: "Health of tenants" }).locator("tbody tr");
  await expect(rows).toHaveText([new RegExp(`${tenant}.*Suspended.*by its organization`), /Healthy/]);
  await expectAccessible(page);
  await page.getByRole("radio", { name: "With problems" }).click();
  await expect(rows).toHaveCount(1);
  await page.getByRole("link", { name: "Tenants", exact: true }).click();
  await expect(page.getByRole("row", { name: tenant })).toContainText("Suspended");

  await page.goto(customer.path("settings"));
  await page.getByRole("button", { name: "Lift suspension" }).click();
  await expect(page.getByText("The organization's suspension is lifted.")).toBeVisible();
  await connect(login, "pump");
});

test("the overview names the queue that fills a tenant, and leads to its client", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const quotas = { session_bytes: { limit: 100_000 } };
  await platform.patchQuotas(customer.tenant, { quotas }, { wait: "applied", ifMatch: "*" });
  const login = await customer.addCredential("pump");
  const keeper = await connect(login, "keeper", { clean: false, properties: { sessionExpiryInterval: 86_400 } });
  await keeper.subscribeAsync("commands", { qos: 1 });
  await keeper.endAsync();
  const sender = await connect(login, "sender");
  for (let sent = 0; sent < 40; sent++) sender.publish("commands", "x".repeat(4_000), { qos: 1 });

  await expect
    .poll(async () => (await platform.getTenantHealth(customer.tenant)).data.problems[0]?.kind, { timeout: 30_000 })
    .toBe("publishers_waiting");
  await page.goto(customer.path(""));
  const notice = page.getByRole("alert").filter({ hasText: "Publishers are waiting" });
  await expect(notice).toContainText(`tessera client delete ${customer.tenant} keeper`);
  await expect(page.getByText("is offline, and its session expires in")).toBeVisible();
  await expectAccessible(page);
  await notice.getByRole("link", { name: "Open client" }).click();
  await expect(page).toHaveURL(/client\?id=keeper/);
});

test("a tenant with undelivered messages is deleted only after they are given up", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const login = await customer.addCredential("pump");
  const keeper = await connect(login, "keeper", { clean: false, properties: { sessionExpiryInterval: 3_600 } });
  await keeper.subscribeAsync("commands", { qos: 1 });
  await keeper.endAsync();
  await (await connect(login, "sender")).publishAsync("commands", "open", { qos: 1 });

  const dialog = page.getByRole("dialog");
  await page.goto(customer.path("settings"));
  await page.getByRole("button", { name: "Delete tenant" }).click();
  await expect(dialog.getByText("1 undelivered message", { exact: true })).toBeVisible();
  await expectAccessible(page);
  await dialog.getByRole("textbox").fill(customer.tenant);
  await dialog.getByRole("button", { name: "Delete tenant" }).click();
  await expect(dialog.getByText(/nothing was deleted/)).toBeVisible();
  await dialog.getByLabel("Discard undelivered messages").check();
  await dialog.getByRole("button", { name: "Delete tenant" }).click();
  await expect(page).toHaveURL(/\/console\/organizations\//);
  await expect(platform.getTenant(customer.tenant)).rejects.toMatchObject({ status: 404 });
});
