import { expectAccessible } from "./support/checks";
import { expect, PASSWORD, test, uniqueName } from "./support/fixtures";
import { mailedLink } from "./support/mail";
import { clickAndConfirm, inSecondBrowser } from "./support/people";
import { startProvider } from "./support/provider";
import { rowsOf } from "./support/tables";

test("an invited viewer reads, cannot write, and is promoted and removed", async ({
  page,
  browser,
  baseURL,
  customer,
  platform,
}) => {
  const { organization, tenant } = customer;
  const email = `${uniqueName("grace")}@example.com`;
  await customer.addCredential("pump");
  await page.goto(`/console/organizations/${organization}/members?new`);
  await page.getByLabel("Email").fill(email);
  await page.getByRole("radio", { name: /^Viewer/ }).check();
  await page.getByRole("button", { name: "Invite", exact: true }).click();
  await expect(rowsOf(page, "Invitations")).toContainText([email]);

  await inSecondBrowser(browser, { baseURL }, async (viewer) => {
    await viewer.goto(await mailedLink(email));
    await viewer
      .getByLabel(/password/i)
      .and(viewer.locator("input"))
      .fill(PASSWORD);
    await viewer.getByRole("button", { name: "Accept invitation" }).click();
    await expect(viewer).toHaveURL(new RegExp(`/tenants/${tenant}`));
    const refused: string[] = [];
    viewer.on("response", (response) => response.status() === 403 && refused.push(response.url()));

    await viewer.goto(customer.path("credentials"));
    await expect(rowsOf(viewer, "Credentials")).toContainText(["pump"]);
    await expect(viewer.getByRole("button", { name: "New credential" })).toBeDisabled();
    await viewer.goto(`/console/organizations/${organization}/members`);
    await expect(rowsOf(viewer, "Members")).toHaveCount(2);
    await expect(viewer.getByRole("button", { name: "Invite member" })).toBeDisabled();
    await expect(viewer.getByRole("link", { name: "Audit log" })).toHaveCount(0);
    expect(refused).toEqual([]);
    const write = () =>
      viewer.evaluate(async (path) => {
        const request = {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: '{"username": "valve"}',
        };
        return (await fetch(path, request)).status;
      }, `/v1/tenants/${tenant}/credentials`);
    expect(await write()).toBe(403);

    await page.reload();
    const row = rowsOf(page, "Members").filter({ hasText: email });
    await row.getByRole("link").click();
    await page.getByRole("radio", { name: /^Developer/ }).check();
    await expectAccessible(page);
    await page.getByRole("button", { name: "Change role" }).click();
    await expect(row).toContainText("Developer");
    expect(await write()).toBe(201);

    await row.getByRole("link").click();
    await clickAndConfirm(page, "Remove");
    await expect(row).toHaveCount(0);
    expect(await write()).toBe(404);
  });

  await page.getByRole("link", { name: "Invite member" }).click();
  await page.getByLabel("Email").fill(email);
  await page.keyboard.press("Enter");
  await clickAndConfirm(page, "Revoke");
  expect(await platform.listInvitations(organization).toArray()).toEqual([]);
});

test("an owner creates a tenant within the limits, and changes and deletes the organization", async ({
  page,
  customer,
  platform,
}) => {
  const { organization } = customer;
  const slug = uniqueName("staging");
  await platform.putOrganizationLimits(organization, { tenants: 2, plans: ["free", "pro"] });
  await page.goto(`/console/organizations/${organization}`);
  await expect(page.getByText("1 of 2 tenants")).toBeVisible();
  await page.getByRole("link", { name: "New tenant" }).click();
  await expect(page.getByRole("radio")).toHaveCount(2);
  await page.getByRole("textbox", { name: "Name" }).fill(customer.tenant);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("textbox", { name: "Name" })).toHaveAccessibleDescription(/This name is taken/);
  await page.getByRole("textbox", { name: "Name" }).fill(slug);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(`/console/tenants/${slug}/start`);
  expect((await platform.getTenant(slug)).data.plan).toBe("free");

  await page.goBack();
  await expect(page.getByText("Tenant limit reached")).toBeVisible();
  await page.getByRole("searchbox").fill("staging");
  await expect(rowsOf(page, "Tenants").getByRole("link")).toHaveText([slug]);

  await page.getByRole("link", { name: "Settings" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("Acme Inc.");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("complementary")).toContainText("Acme Inc.");
  await page.getByLabel("Billing address").fill("1 Main Street\nSpringfield");
  await page.getByRole("button", { name: "Save" }).click();
  await expect
    .poll(async () => (await platform.getOrganization(organization)).data.billing_address)
    .toBe("1 Main Street\nSpringfield");

  await Promise.all([slug, customer.tenant].map((tenant) => platform.deleteTenant(tenant, { wait: "applied" })));
  await clickAndConfirm(page, "Delete organization", organization);
  await expect(page.getByText("No organizations")).toBeVisible();
});

test("a user changes name and password, ends a session, links a provider, leaves and deletes the account", async ({
  page,
  request,
  customer,
  signInAs,
  platform,
  ready,
  baseURL,
}) => {
  const email = await signInAs("developer", customer.organization);
  const signIn = (password: string) =>
    request.post("/v1/login", {
      headers: { origin: ready.api_url, "user-agent": "a script" },
      data: { email, password },
    });
  await page.goto("/console/account");
  await page.getByRole("link", { name: "Change name" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("Grace Hopper");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("main")).toContainText("Grace Hopper");

  const password = "another phrase for tests";
  await page.getByRole("link", { name: "Change password" }).click();
  await page.getByLabel("Current password").fill(PASSWORD);
  await page.getByLabel("New password", { exact: true }).fill(password);
  await page.getByLabel("Confirm new password").fill("a typing error");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toContainText("Passwords do not match");
  await page.getByLabel("Confirm new password").fill(password);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(await signIn(password)).toBeOK();

  await page.reload();
  const other = rowsOf(page, "User sessions").filter({ hasText: "a script" });
  await other.getByRole("button", { name: "Sign out" }).click();
  await expect(other).toHaveCount(0);
  expect((await request.get("/v1/me")).status()).toBe(401);

  const name = uniqueName("sso");
  const provider = await startProvider(email, baseURL);
  try {
    await platform.putIdentityProvider(name, { issuer: provider.url, client_id: "tessera", client_secret: "a secret" });
    await page.goto("/console/account?edit=provider");
    await page.getByRole("combobox", { name: "Provider" }).selectOption(name);
    await page.getByRole("button", { name: "Continue to provider" }).click();
    await page.getByRole("link", { name: "Allow" }).click();
    await expect(rowsOf(page, "Identity providers")).toContainText([name]);
    await clickAndConfirm(page, "Unlink");
    await expect(rowsOf(page, "Identity providers")).toHaveCount(0);
  } finally {
    provider.close();
    await platform.deleteIdentityProvider(name);
  }

  await clickAndConfirm(page, "Leave");
  await expect(page.getByText("No organizations")).toBeVisible();
  await clickAndConfirm(page, "Delete account", email);
  await expect(page).toHaveURL(/\/console\/login/);
  await expect(platform.getUser(email)).rejects.toMatchObject({ status: 404 });
});
