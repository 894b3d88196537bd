import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { test as base, type Customer, expect, PASSWORD, uniqueName } from "./support/fixtures";
import { clickAndConfirm, shownOnce } from "./support/people";
import { type Postgres, startPostgres } from "./support/postgres";
import { rowsOf } from "./support/tables";

const test = base.extend<{ postgres: Postgres }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  postgres: async ({}, use) => {
    const postgres = await startPostgres(PASSWORD);
    await use(postgres);
    await postgres.stop();
  },
});

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last().click();
const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).last().click();
const stat = (page: Page, name: string) => page.locator(`dt:text-is("${name}") + dd`);
const tab = (page: Page, name: string) =>
  page.getByRole("navigation", { name: "Template contents" }).getByRole("link", { name }).click();
const templatePath = ({ organization }: Customer, query = "") =>
  `/console/organizations/${organization}/template?name=customer${query}`;

async function fill(page: Page, fields: Record<string, string>) {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(new RegExp(`^${label}`)).fill(value);
}

async function addDatabase(page: Page, postgres: Postgres) {
  await follow(page, "Add integration");
  await fill(page, { Name: "history", "Topic filters": "up/#/wrong", Host: "127.0.0.1", Port: `${postgres.port}` });
  await fill(page, { Database: "postgres", Username: "writer", Password: PASSWORD });
  await page.getByLabel("Use TLS").uncheck();
  await press(page, "Add integration");
  await expect(page.getByLabel(/^Topic filters/)).toHaveAttribute("aria-invalid", "true");
  await fill(page, { "Topic filters": "up/#" });
  await press(page, "Add integration");
  await expect(page.getByRole("alert")).toContainText(/Test failed.*mqtt_messages/);
  await expectAccessible(page);
  await page.getByRole("button", { name: /^Copy .*SQL/ }).click();
  postgres.sql(await page.evaluate(() => navigator.clipboard.readText()));
  await press(page, "Test");
  await expect(page.getByText("Test passed")).toBeVisible();
  await press(page, "Done");
}

test("a customer creates a template and a tenant, and finds a device's message with its tenant in the table", async ({
  page,
  customer,
  platform,
  connect,
  postgres,
}) => {
  await platform.putOrganizationLimits(customer.organization, { plans: ["pro"] });
  await page.goto(`/console/organizations/${customer.organization}`);
  await follow(page, "Templates");
  await follow(page, "Create template");
  await fill(page, { Name: "customer" });
  await press(page, "Create template");
  await addDatabase(page, postgres);
  // Each further change writes the integration again, and must keep its password.
  await tab(page, "Policies");
  await follow(page, "Add policy");
  await fill(page, { Name: "device" });
  await press(page, "Add policy");
  await expect(rowsOf(page, "Policies")).toContainText(["device"]);
  await tab(page, "Settings");
  await page.getByLabel("Event log").selectOption("Off");
  await press(page, "Save settings");
  await expect(page.getByText("Settings saved.")).toBeVisible();
  await expectAccessible(page);

  const tenant = uniqueName("initech");
  await follow(page, "New tenant");
  await expect(page.getByLabel("Template")).toHaveValue("customer");
  await page.getByRole("textbox", { name: "Name" }).fill(tenant);
  await press(page, "Create tenant");
  await expect(page).toHaveURL(new RegExp(`${tenant}/start`));
  const login = await platform.createCredential(
    tenant,
    { username: "pump", policy_name: "device" },
    { wait: "applied" },
  );
  await (await connect(login.data, "pump")).publishAsync("up/pump/level", "7", { qos: 1 });
  const { id } = (await platform.getTenant(tenant)).data;
  await expect
    .poll(() => postgres.sql("select tenant, tenant_id, topic from mqtt_messages"))
    .toBe(`${tenant}|${id}|up/pump/level`);

  await page.goto(`/console/tenants/${tenant}/settings`);
  await expect(page.getByLabel("Event log")).toBeDisabled();
  await page.goto(`/console/tenants/${tenant}/integration?name=history`);
  await expect(page.getByRole("main")).toContainText("Managed by the template customer");
  await expect(page.getByRole("navigation", { name: "Integration views" })).not.toContainText("Settings");
  await page.goto(`/console/tenants/${tenant}/policies?policy=device`);
  await expect(rowsOf(page, "Policies")).toContainText(["Managed"]);
  await expectAccessible(page);
  await expect(page.getByRole("link", { name: "Edit" })).toHaveCount(0);
  await follow(page, "customer");
  await expect(stat(page, "Up to date")).toHaveText("1");
  await expect(rowsOf(page, "Policies")).toContainText(["device"]);
});

test("a tenant in which a change fails is named with its reason", async ({ page, customer, platform }) => {
  await platform.putTemplate(customer.organization, "customer", {});
  await platform.putPolicy(customer.tenant, "taken", { statements: [] });
  await page.goto(customer.path("settings"));
  await press(page, "Change template");
  await page.getByRole("combobox", { name: "Template" }).selectOption("customer");
  await press(page, "Change template");
  await follow(page, "customer");
  await tab(page, "Policies");
  await follow(page, "Add policy");
  await fill(page, { Name: "taken" });
  await press(page, "Add policy");
  await follow(page, "View failed tenants");
  await expect(rowsOf(page, "Failed tenants")).toContainText([new RegExp(`${customer.tenant}.*taken`)]);
  await expectAccessible(page);
  await platform.deletePolicy(customer.tenant, "taken");
  await press(page, "Retry now");
  await press(page, "Close");
  await expect(stat(page, "Up to date")).toHaveText("1");

  await tab(page, "Caps");
  await fill(page, { Connections: "5", "Queued message storage": "1 MiB" });
  await press(page, "Save caps");
  await expect(page.getByText("Caps saved.")).toBeVisible();
  await expectAccessible(page);
  const { caps } = (await platform.getTemplate(customer.organization, "customer")).data;
  expect(caps).toEqual({ connections: 5, session_bytes: 1 << 20 });

  await page.goto(customer.path("settings?edit=template"));
  await page.getByRole("combobox", { name: "Template" }).selectOption("No template");
  await expectAccessible(page);
  await press(page, "Change template");
  await expect(page.getByText("This tenant has no template.")).toBeVisible();
  await page.goto(`/console/organizations/${customer.organization}/templates`);
  await expectAccessible(page);
  await follow(page, "customer");
  await clickAndConfirm(page, "Delete template", "customer");
  await expect(page.getByText("No templates")).toBeVisible();
});

test("a signing secret is shown once, and a change keeps the other entries", async ({
  page,
  customer,
  platform,
  ready,
}) => {
  const keys = { keys: [{ kty: "oct", kid: "1", k: Buffer.alloc(32, 7).toString("base64url") }] };
  await platform.putTemplate(customer.organization, "customer", {
    policies: { device: { statements: [] } },
    token_issuers: { apps: { issuer: "apps", algorithms: ["HS256"], keys, policy_name: "device" } },
  });
  await page.goto(templatePath(customer, "&tab=event_webhooks&new"));
  // No tenant has the template, so nothing is sent there.
  await fill(page, { Name: "events", URL: `${ready.api_url}/events` });
  await press(page, "Add webhook");
  const first = await shownOnce(page);
  await press(page, "Done");
  await follow(page, "events");
  await expect(page.getByText(first)).toHaveCount(0);
  await press(page, "Rotate secret");
  await press(page, "Rotate");
  expect(await shownOnce(page)).not.toBe(first);
  await press(page, "Done");
  await expect(page.getByText("also signed with the previous secret")).toBeVisible();
  await page.getByRole("radio", { name: /^Single event/ }).check();
  await press(page, "Save");
  await expect(page.getByText("Webhook saved.")).toBeVisible();

  await tab(page, "Token issuers");
  await follow(page, "apps");
  await fill(page, { "Client ID claim": "device" });
  await expectAccessible(page);
  await press(page, "Save");
  await expect(page.getByText("Token issuer saved.")).toBeVisible();
  expect((await platform.getTemplate(customer.organization, "customer")).data).toMatchObject({
    event_webhooks: { events: { format: "single" } },
    token_issuers: { apps: { client_id_claim: "device", policy_name: "device" } },
  });
  await follow(page, "apps");
  await clickAndConfirm(page, "Remove token issuer", "apps");
  await expect(page.getByText("No token issuers")).toBeVisible();
});

test("a plan without room for an integration says so before the form", async ({ page, customer, platform, ready }) => {
  await platform.putOrganizationLimits(customer.organization, { plans: ["free", "pro"] });
  await platform.patchTenant(customer.tenant, { plan: "free" });
  const integration = { filters: ["a"], paused: true, target: { http: { url: `${ready.api_url}/messages` } } };
  for (const name of ["one", "two"]) await platform.putIntegration(customer.tenant, name, integration);
  await page.goto(customer.path("integrations?new"));
  await expect(page.getByText("Your plan allows 2 integrations")).toBeVisible();
  await expect(page.getByLabel("Topic filters")).toHaveCount(0);
  await expectAccessible(page);
  await press(page, "Change plan");
  await page.getByRole("radio", { name: /^pro/ }).check();
  await press(page, "Confirm change");
  await expect(page.getByLabel("Topic filters")).toBeVisible();
});
