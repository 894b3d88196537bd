import type { Page } from "@playwright/test";
import { formatMoney } from "../app/parts/money/millionths";
import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";

/** An installation has one currency, and the demo has chosen it. */
const CURRENCY = "EUR";
const euros = (millionths: number) => formatMoney(millionths, CURRENCY);

/** Costs begin anew with each month in UTC. A test that ran into the next one would lose them halfway. */
async function avoidTurnOfMonth() {
  const monthIn = (ms: number) => new Date(Date.now() + ms).getUTCMonth();
  const { timeout } = test.info();
  test.setTimeout(3 * timeout);
  const isClear = () => monthIn(-10_000) === monthIn(timeout);
  await expect.poll(isClear, { timeout: 2 * timeout }).toBe(true);
}

async function saveSpendLimit(page: Page, amount: string, action: RegExp) {
  await page.getByRole("button", { name: /^(Set spend|Change) limit$/ }).click();
  await page.getByLabel(`Amount per month in ${CURRENCY}`).fill(amount);
  await page.getByRole("radio", { name: action }).check();
  await page.getByRole("button", { name: "Save limit" }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
}

test("an administrator makes a plan with prices, and a second version of it", async ({ page, platform, signInAs }) => {
  const plan = uniqueName("metered");
  const panel = page.getByRole("dialog");
  await signInAs("platform-admin");
  await page.goto("/console/platform/plans?new");
  await panel.getByLabel("Charge for this plan").check();
  await panel.getByLabel("Currency").fill(CURRENCY);
  await panel.getByLabel("Base price").fill("8.20");
  await panel.getByLabel("Price of messages").fill("1.005");
  await expect(panel.getByLabel("Billing unit (messages)")).toHaveValue(/^1,?000,?000$/);
  await panel.getByLabel("Billing unit (messages)").fill("1,000");
  await panel.getByLabel("Retained message storage").fill("1.5 GiB");
  await panel.getByLabel("Name", { exact: true }).fill(plan);
  await page.keyboard.press("Enter");
  await expect(panel.getByRole("alert")).toContainText("Enter 1005, or 1.0050");
  await panel.getByLabel("Price of messages").fill("1.0050");
  await expect(panel.getByRole("table", { name: "Example bill" })).toContainText("Total€8,691.40");
  await panel.getByRole("button", { name: "Create plan" }).click();
  await expect(panel.getByRole("table", { name: "Prices" })).toContainText("€1.005 per 1,000 messages");
  await expect(page.locator("tr", { hasText: plan })).toContainText("€8.20 per month plus usage");
  expect((await platform.getPlanPrices(plan)).data.prices).toMatchObject({
    base: 8_200_000,
    messages: { price: 1_005_000, per: 1_000 },
  });

  await panel.getByRole("link", { name: "New version" }).click();
  await panel.getByLabel("Retained message storage").fill("2 GiB");
  await panel.getByLabel("Charge for this plan").uncheck();
  await panel.getByRole("button", { name: "Create version" }).click();
  await expect(panel.getByRole("row", { name: /^Retained message storage/ })).toContainText(
    "2 GiB1.5 GiB in version 1",
  );
  await expect(panel).toContainText("This version is free");
  expect((await platform.getPlanPrices(plan)).data).toMatchObject({ version: 2, prices: null });

  await page.goto("/console/platform/plans?new");
  await panel.getByLabel("Name", { exact: true }).fill(plan);
  await panel.getByRole("button", { name: "Create plan" }).click();
  await expect(panel.getByLabel("Name", { exact: true })).toHaveAccessibleDescription(/already exists/);
  await expectAccessible(page);
});

test("the invoice preview of a tenant is refreshed within a minute", async ({ page, customer }) => {
  await page.clock.install();
  await page.goto(customer.path("billing"));
  await expect(page.getByText("Free plan", { exact: true })).toBeVisible();
  const refreshed = page.waitForRequest(/\/tenants\/[^/]+\/invoices\/current/);
  await page.clock.fastForward("01:00");
  await refreshed;
});

test("a spend limit stops a tenant, and raising it lets devices in again", async ({
  page,
  customer,
  platform,
  connect,
  signInAs,
}) => {
  await avoidTurnOfMonth();
  const plan = uniqueName("metered");
  const banner = page.getByText("This tenant is suspended");
  await page.goto(customer.path("billing"));
  await expect(page.getByText("Free plan", { exact: true })).toBeVisible();

  await platform.createPlanVersion(plan, {
    prices: { currency: CURRENCY, base: 5_000_000, messages: { price: 1_100_000 } },
  });
  await platform.patchTenant(customer.tenant, { plan }, { wait: "applied" });
  const login = await customer.addCredential("pump");
  await page.reload();
  await saveSpendLimit(page, "2.50", /^Notify and stop/);
  const device = await connect(login, "pump");
  // The stop comes with the third message, and may close the connection before that is acknowledged.
  for (const payload of ["1", "2", "3"]) device.publish("level", payload);
  await expect.poll(() => device.connected).toBe(false);
  await expect(connect(login, "pump")).rejects.toThrow();
  const waived = async () => (await platform.getTenantInvoice(customer.tenant, "current")).data.waived;
  await expect.poll(waived).toBe(800_000);

  await page.goto(customer.path("limits"));
  await page.getByRole("link", { name: "View spend limit" }).click();
  await expect(banner).toBeVisible();
  await expect(page.getByText("€3.30 of €2.50 for usage this month")).toBeVisible();
  await expect(page.getByRole("row", { name: /^Messages/ })).toContainText(/3 messages.*€1\.10 per message€3\.30/);
  await expect(page.getByText("A further €0.80 is waived")).toBeVisible();
  await expect(page.getByText("Available after a day of usage")).toBeVisible();
  await expectAccessible(page);
  await saveSpendLimit(page, "20", /^Notify and stop/);
  await expect(banner).toBeHidden();
  await connect(login, "pump");

  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await expect(page.getByRole("button", { name: "Set spend limit" })).toBeVisible();
  await expect(platform.getTenantSpendLimit(customer.tenant)).rejects.toMatchObject({ status: 404 });

  await page.goto(`/console/organizations/${customer.organization}/billing`);
  await saveSpendLimit(page, "100", /^Notify Owners/);
  expect((await platform.getOrganizationSpendLimit(customer.organization)).data).toMatchObject({
    amount: 100_000_000,
    action: "notify",
  });
  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await expect(page.getByRole("button", { name: "Set spend limit" })).toBeVisible();
  await page.getByLabel("Plan to compare").selectOption("free");
  await expect(page.getByText("With free, this month would have cost €0.00")).toBeVisible();
  await page.getByRole("table", { name: "Invoices" }).getByRole("link").click();
  const { base_charges } = (await platform.getTenantInvoice(customer.tenant, "current")).data;
  await expect(page.getByRole("dialog")).toContainText(`Total before tax${euros(base_charges + 3_300_000)}`);

  await signInAs("platform-viewer");
  await page.goto("/console/platform/invoices?by=tenant");
  await page.getByRole("table", { name: "Invoices" }).getByRole("link").first().click();
  await expect(page.getByRole("dialog")).toContainText(/on (the \S+|a free) plan/);

  await signInAs("viewer", customer.organization);
  await page.goto(customer.path("billing"));
  await expect(page.getByText("Permission required")).toBeVisible();
});

test("a change of plan keeps the lines of the former plan", async ({ page, customer, platform, connect }) => {
  await avoidTurnOfMonth();
  const device = await connect(await customer.addCredential("pump"), "pump");
  const charged = async () => (await platform.getTenantInvoice(customer.tenant, "current")).data.usage_charges;
  for (const price of [1_000_000, 3_000_000]) {
    const [plan, before] = [uniqueName("metered"), await charged()];
    await platform.createPlanVersion(plan, { prices: { currency: CURRENCY, base: 5_000_000, messages: { price } } });
    await platform.patchTenant(customer.tenant, { plan }, { wait: "applied" });
    device.publish("level", "1");
    await expect.poll(charged).toBe(before + price);
  }
  await page.goto(customer.path("billing"));
  const periods = page.getByRole("table", { name: /^Charges for .* from .* to / });
  await expect(periods).toContainText(["€1.00 per message€1.00", "€3.00 per message€3.00"]);
  await expectAccessible(page);
});

test("an operator grants a credit and sets a credit limit, and the owner prints the invoice", async ({
  page,
  customer,
  platform,
  connect,
  signInAs,
}) => {
  await avoidTurnOfMonth();
  const [plan, dialog] = [uniqueName("metered"), page.getByRole("dialog")];
  const submit = async (button: string, fields: Record<string, string>) => {
    await page.getByRole("button", { name: button }).click();
    for (const [name, text] of Object.entries(fields)) await dialog.getByRole("textbox", { name }).fill(text);
    await dialog.getByRole("button", { name: /^(Save|Grant)/ }).click();
    await expect(dialog).toBeHidden();
  };
  await platform.createPlanVersion(plan, { prices: { currency: CURRENCY, messages: { price: 5_000_000 } } });
  await platform.patchTenant(customer.tenant, { plan }, { wait: "applied" });
  const device = await connect(await customer.addCredential("pump"), "pump");
  await device.publishAsync("level", "1", { qos: 1 });
  const total = async () => (await platform.getOrganizationInvoice(customer.organization, "current")).data.total;
  await expect.poll(total).toBe(5_000_000);

  await signInAs("platform-admin");
  await page.goto("/console/platform/seller");
  await page.getByLabel("Legal name").fill("Example Cloud Ltd");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Seller details saved.")).toBeVisible();
  await page.goto(`/console/organizations/${customer.organization}/billing`);
  await submit("Grant credit", { Amount: "2", Description: "Welcome credit" });
  await submit("Set customer ID", { "Customer ID": "C-1042" });
  await submit("Set tax note", { "Tax note": "Reverse <charge>" });
  await submit("Set credit limit", { Amount: "4" });
  await expect.poll(() => device.connected).toBe(false);

  await signInAs("owner", customer.organization);
  await page.goto(customer.path("limits"));
  await page.getByRole("link", { name: "View credit limit" }).click();
  await expect(page.getByText("€5.00 of €4.00 for base prices and usage")).toBeVisible();
  await expect(page.getByRole("button", { name: /credit|Revoke|customer ID|tax note/ })).toHaveCount(0);
  await page.getByRole("table", { name: "Invoices" }).getByRole("link").click();
  await page.getByRole("link", { name: "Print or download" }).click();
  const invoice = page.getByRole("article");
  await expect(invoice).toContainText(
    /C-1042.*Example Cloud Ltd.*Acme Corporation.*Credit applied−€2.00Total before tax€3.00Reverse <charge>/s,
  );
  await expectAccessible(page);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Download CSV" }).click(),
  ]);
  expect(download.suggestedFilename()).toMatch(/^invoice-.*\.csv$/);
  await page.emulateMedia({ media: "print" });
  await expect(invoice).toBeVisible();
  await expect(page.getByRole("button").or(page.getByRole("link"))).toHaveCount(0);
});
