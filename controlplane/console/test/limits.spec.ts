import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";
import { clickAndConfirm } from "./support/people";

test("an administrator's override reaches a device, and the customer sees it", async ({
  page,
  customer,
  platform,
  signInAs,
  connect,
}) => {
  const login = await customer.addCredential("pump");
  const panel = page.getByRole("dialog", { name: "Connections" });
  const connections = async () =>
    (await platform.getQuotas(customer.tenant)).data.data.find(({ name }) => name === "connections");
  const ownersCookies = await page.context().cookies();
  await signInAs("platform-admin");
  const adminsCookies = await page.context().cookies();

  await page.goto(customer.path("limits?limit=connections"));
  await panel.getByLabel("New limit").fill("0");
  await panel.getByRole("button", { name: "Save override" }).click();
  await expect(panel.getByLabel("New limit")).toHaveAccessibleDescription(/Must be at least 1/);
  await expectAccessible(page);
  await panel.getByLabel("New limit").fill("1");
  await panel.getByLabel("Reason").fill("Unpaid invoice");
  await panel.getByLabel(/^Expires/).fill(`${new Date().getUTCFullYear() + 2}-01-01T00:00`);
  await panel.getByRole("button", { name: "Save override" }).click();
  await expect(panel).toBeHidden();
  expect(await connections()).toMatchObject({ limit: 1, reason: "Unpaid invoice", ends_at: expect.any(String) });

  await connect(login, "first");
  await expect(connect(login, "second")).rejects.toThrow("Quota exceeded");

  await page.context().addCookies(ownersCookies);
  await page.goto(customer.path("limits"));
  const row = page.getByRole("table", { name: "Needs attention" }).getByRole("row", { name: /^Connections/ });
  await expect(row).toContainText(/100%.*\d times?/);
  await row.getByRole("link").click();
  await expect(panel).toContainText("Unpaid invoice");
  await expect(panel.getByText("CONNACK 0x97")).toBeHidden();
  await panel.getByText("What devices see at the limit").click();
  await expect(panel.getByText("CONNACK 0x97")).toBeVisible();
  await expect(panel.getByLabel("New limit")).toHaveCount(0);

  await page.context().addCookies(adminsCookies);
  await page.reload();
  await panel.getByRole("button", { name: "Remove override" }).click();
  await expect(panel).toBeHidden();
  expect(await connections()).toMatchObject({ source: "plan" });
});

test("dropped messages are shown with their cause", async ({ page, customer, connect }) => {
  const device = await connect(await customer.addCredential("pump"), "pump");
  await device.publishAsync("$delayed/5/valve", "open");
  await page.goto(customer.path("limits"));
  await expect(page.getByRole("table", { name: "Dropped messages" })).toContainText(/invalid topic.*1 message/);
  await expectAccessible(page);
});

test("an owner changes a setting and the labels, and deletes the tenant once its protection is lifted", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const login = await customer.addCredential("pump");
  const tenant = async () => (await platform.getTenant(customer.tenant)).data;
  await platform.patchTenant(customer.tenant, { labels: { site: "oslo" } });
  await page.goto(customer.path("settings"));
  await expect(page.getByLabel("Protocol versions")).toHaveAccessibleDescription(/MQTT versions/);
  await page.getByLabel("Protocol versions").selectOption("MQTT 5 only");
  await page.getByRole("button", { name: "Save settings" }).click();
  await expect(page.getByText("Unsaved")).toBeHidden();
  await expect(connect(login, "old", { protocolVersion: 4 })).rejects.toThrow("Unacceptable protocol version");

  await page.getByRole("button", { name: "Edit labels" }).click();
  await page.getByRole("button", { name: "Remove label 1" }).click();
  await page.getByRole("button", { name: "Add label" }).click();
  await page.getByLabel("Label 1: name").fill("stage");
  await page.getByLabel("Label 1: value").fill("live");
  await page.getByRole("button", { name: "Save labels" }).click();
  await expect(page.getByText("stage=live", { exact: true })).toBeVisible();
  expect((await tenant()).labels).toEqual({ stage: "live" });

  await page.getByRole("button", { name: "Enable protection", exact: true }).click();
  await expect(page.getByRole("button", { name: "Delete tenant" })).toBeDisabled();
  expect((await tenant()).deletion_protection).toBe(true);
  await page.getByRole("button", { name: "Disable protection" }).click();
  await page.getByRole("button", { name: "Delete tenant" }).click();
  await page.getByRole("dialog").getByRole("textbox").fill(customer.tenant);
  await page.getByRole("dialog").getByRole("button", { name: "Delete tenant" }).click();
  await expect(page).toHaveURL(/\/console\/organizations\//);
  await expect(tenant()).rejects.toMatchObject({ status: 404 });
});

test("an administrator suspends a tenant, resumes it, and gives it another plan, version and owner", async ({
  page,
  platform,
  signInAs,
}) => {
  const [slug, plan, organization] = [uniqueName("fleet"), uniqueName("gold"), uniqueName("globex")];
  const dialog = page.getByRole("dialog");
  await platform.createTenant({ slug, plan: "pro" });
  await platform.createOrganization({ slug: organization, name: "Globex" });
  for (const limit of [7, 8]) await platform.createPlanVersion(plan, { quotas: { connections: { limit } } });
  await signInAs("platform-admin");
  await page.goto(`/console/tenants/${slug}/settings`);

  await page.getByRole("button", { name: "Suspend" }).click();
  await dialog.getByRole("button", { name: "Suspend" }).click();
  await expect(page.getByText("This tenant is suspended")).toBeVisible();
  await page.getByRole("button", { name: "Resume" }).click();
  await expect(page.getByText("This tenant is suspended")).toBeHidden();

  await page.getByRole("button", { name: "Move tenant" }).click();
  await dialog.getByLabel("New owner").fill(organization);
  await dialog.getByRole("button", { name: "Move tenant" }).click();
  await expect(page.getByRole("main").getByRole("link", { name: "Globex" })).toBeVisible();

  await page.getByRole("button", { name: "Change plan" }).click();
  await dialog.getByRole("radio", { name: plan }).check();
  await dialog.getByRole("button", { name: "Confirm change" }).click();
  await expect(page.getByText(`${plan}, version 2`)).toBeVisible();
  await page.getByRole("button", { name: "Change version" }).click();
  await dialog.getByRole("combobox").selectOption("Version 1");
  await dialog.getByRole("button", { name: "Change version" }).click();
  await expect(page.getByText(`${plan}, version 1`)).toBeVisible();
  expect((await platform.getQuotas(slug)).data.data).toContainEqual(
    expect.objectContaining({ name: "connections", limit: 7 }),
  );
});

test("a setting and a limit of a later server appear without a change of the console", async ({
  page,
  customer,
  platform,
  request,
}) => {
  const document = await (await request.get("/openapi.json")).json();
  const { schemas } = document.components;
  schemas.TeaStrength = { type: "string", enum: ["weak", "very_strong"], description: "How long the tea steeps." };
  schemas.TenantSettings.properties.tea_strength = { $ref: "#/components/schemas/TeaStrength", default: "weak" };
  const { data: quotas, etag } = await platform.getQuotas(customer.tenant);
  quotas.data.push({
    name: "tea_bytes_per_minute",
    description: "Bytes of tea that one pot pours.",
    unit: "bytes per minute",
    scope: "teapot",
    source: "plan",
    limit: 2048,
    at_limit: { v5: "the pot is empty", v3: "nothing" },
  });
  await page.route("/openapi.json", (route) => route.fulfill({ json: document }));
  await page.route("/v1/tenants/*/quotas", (route) => route.fulfill({ json: quotas, headers: { etag } }));

  await page.goto(customer.path("limits"));
  await page.getByRole("searchbox", { name: "Search limits" }).fill("pot tea");
  await expect(page.getByRole("table")).toHaveCount(1);
  await expect(page.getByRole("table", { name: "Per teapot" })).toContainText("2 KiB/min");
  await page.getByRole("link", { name: /^Tea bytes per minute/ }).click();
  await expect(page.getByRole("dialog")).toContainText("The pot is empty.");

  await page.goto(customer.path("settings"));
  await page.getByText("Advanced settings").click();
  const field = page.getByLabel("Tea strength");
  await expect(field).toHaveAccessibleDescription("How long the tea steeps.");
  await expect(field.getByRole("option")).toHaveText(["Weak (default)", "Very strong"]);
  await field.selectOption("Very strong");
  const sent = page.waitForRequest((one) => one.method() === "PATCH");
  await page.getByRole("button", { name: "Save settings" }).click();
  expect((await sent).postDataJSON()).toEqual({ settings: { tea_strength: "very_strong" } });
});

test("an operator adds and removes a custom domain, which its owner can only see", async ({
  page,
  customer,
  signInAs,
}) => {
  const host = `mqtt.${customer.tenant}.example`;
  const openAs = async (...who: Parameters<typeof signInAs>) => {
    await signInAs(...who);
    await page.goto(customer.path("settings"));
  };
  await openAs("platform-admin");
  await page.getByRole("button", { name: "Add custom domain" }).click();
  const field = page.getByLabel("Host name");
  await field.fill(`${host}:8883`);
  await field.press("Enter");
  await expect(field).toHaveAttribute("aria-invalid", "true");
  await field.fill(host.toUpperCase());
  await field.press("Enter");
  await expect(page.getByText(host, { exact: true })).toBeVisible();

  await openAs("owner", customer.organization);
  await expect(page.getByText(host, { exact: true })).toBeVisible();
  await expect(page.getByRole("button", { name: /custom domain|^Remove$/ })).toHaveCount(0);

  await openAs("platform-admin");
  await clickAndConfirm(page, "Remove", host);
  await expect(page.getByText(host)).toHaveCount(0);
});
