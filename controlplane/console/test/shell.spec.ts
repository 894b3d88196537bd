import { describeRequirement } from "../app/api/permissions";
import { MEMBER_ROLES } from "../app/parts/people/roles";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

test("Ctrl-K leads to a page and to a client, by keyboard alone", async ({ page, customer, connect }) => {
  await connect(await customer.addCredential("agent"), "007");
  await page.goto(customer.path("limits"));
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();

  await page.keyboard.press("Control+k");
  await page.keyboard.type("bans");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(customer.path("bans"));
  await expect(page.getByRole("main")).toBeFocused();

  await page.keyboard.press("Control+k");
  await page.keyboard.type("00");
  await expect(page.getByRole("option", { name: "007 Open client" })).toBeVisible();
  await expectAccessible(page);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(customer.path("client?id=007"));
});

test("a page of another customer is not found, and the platform's pages are refused", async ({
  page,
  customer,
  ready,
}) => {
  await page.goto(`/console/tenants/${ready.tenant}/clients`);
  await expect(page.getByRole("alert")).toContainText("Not found");
  await page.getByRole("link", { name: "Go to home page" }).click();
  await expect(page).toHaveURL(new RegExp(customer.tenant));

  await page.goto("/console/platform/users");
  await expect(page.getByText("Permission required")).toBeVisible();
});

test("a session that has ended leads to the sign-in page, which remembers the address", async ({
  page,
  customer,
  context,
}) => {
  await page.goto(customer.path("limits"));
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await context.clearCookies();
  await page.keyboard.press("Control+k");
  await expect(page).toHaveURL(`/console/login?next=${encodeURIComponent(`/tenants/${customer.tenant}/limits`)}`);
  await expect(page.getByText("Your session has ended")).toBeVisible();
});

test("signing out ends the session", async ({ page, customer }) => {
  await page.goto(customer.path("limits"));
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page).toHaveURL("/console/login");
  expect((await page.request.get("/v1/me")).status()).toBe(401);
});

test("inside a tenant, Ctrl-K finds the organization's pages, synonyms and allowed actions", async ({
  page,
  customer,
  signInAs,
}) => {
  const search = async (text: string) => {
    await page.goto(customer.path("limits"));
    await expect(page.getByRole("navigation", { name: "Breadcrumb" })).toContainText("Acme Corporation");
    await page.keyboard.press("Control+k");
    await page.getByRole("combobox", { name: "Go to" }).fill(text);
  };
  const found = { members: "Members Organization", invoice: "Billing Organization", device: "All clients" };
  for (const [text, name] of Object.entries(found)) {
    await search(text);
    await expect(page.getByRole("option", { name })).toBeVisible();
  }
  await search("add user");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog", { name: "Invite member" })).toBeVisible();

  await signInAs("viewer", customer.organization);
  await search("add user");
  await expect(page.getByText("No results")).toBeVisible();
});

test("a missing scope is explained by the lowest role that has it", async ({ page, customer, signInAs }) => {
  let lower: string[] = [];
  for (const { value, label } of MEMBER_ROLES) {
    await signInAs(value, customer.organization);
    const scopes: string[] = (await (await page.request.get("/v1/me")).json()).memberships[0].scopes;
    for (const scope of scopes.filter((one) => !lower.includes(one))) {
      expect(describeRequirement(scope), scope).toBe(`Requires the ${label} role.`);
    }
    lower = scopes;
  }
});

test("an invalid name of a tenant is answered with a valid one", async ({ page, customer }) => {
  await page.goto(`/console/organizations/${customer.organization}?new=`);
  const field = page.getByRole("dialog").getByLabel("Name", { exact: true });
  await field.fill("My Plänt!");
  await field.press("Enter");
  await expect(field).toHaveAccessibleDescription(/Try “my-plant”/);
});
