import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";
import { clickAndConfirm, confirm, shownOnce } from "./support/people";
import { rowsOf } from "./support/tables";

test("an administrator creates an organization, sets its limits and gives it a tenant", async ({
  page,
  signInAs,
  platform,
}) => {
  await signInAs("platform-admin");
  const slug = uniqueName("globex");
  await page.goto("/console/platform/organizations?new");
  await page.getByLabel("Name", { exact: true }).fill(slug.replace("globex-", "Globex "));
  await page.keyboard.press("Enter");
  await page.getByLabel("Maximum tenants").fill("7");
  await page.getByLabel("Maximum members").fill("");
  await page.getByRole("checkbox", { name: "pro", exact: true }).check();
  await page.getByRole("button", { name: "Save limits" }).click();
  await expect
    .poll(async () => (await platform.getOrganizationLimits(slug)).data)
    .toMatchObject({ tenants: 7, members: null, plans: ["free", "pro"] });

  const tenant = uniqueName("turbines");
  await page.goto(`/console/platform/tenants?organization=${slug}&new`);
  await page.getByRole("textbox", { name: "Name" }).fill(tenant);
  await page.getByLabel("Organization (optional)").fill(slug);
  await page.getByRole("button", { name: "Create tenant" }).click();
  await expect(page).toHaveURL(`/console/tenants/${tenant}/start`);
  await page.goto(`/console/platform/tenants?organization=${slug}`);
  await expect(rowsOf(page, "Tenants").getByRole("link")).toHaveText([tenant]);
  await expect(rowsOf(page, "Tenants")).toContainText([slug]);
  await page.getByRole("radio", { name: "Suspended" }).click();
  await expect(page.getByText("No results")).toBeVisible();

  await page.goto(`/console/platform/audit-log?tenant=${tenant}`);
  await expect(rowsOf(page, "Audit log").getByRole("link")).toHaveText([`Created tenant ${tenant}`]);
});

test("an administrator invites a user by a link, changes the role, makes links, and blocks", async ({
  page,
  request,
  signInAs,
  platform,
  ready,
}) => {
  await signInAs("platform-admin");
  const email = `${uniqueName("linus")}@example.com`;
  const useShownLink = async (password?: string) => {
    const token = (await shownOnce(page)).split("#token=")[1];
    await expect(
      await request.post("/v1/login/link", { headers: { origin: ready.api_url }, data: { token, password } }),
    ).toBeOK();
    await page.getByRole("button", { name: "Done" }).click();
  };
  await page.goto("/console/platform/users?new");
  await page.getByRole("textbox", { name: "Email" }).fill(email);
  await page.getByLabel("Show link").check();
  await page.getByRole("button", { name: "Invite", exact: true }).click();
  await useShownLink("the first phrase for tests");

  await page.getByRole("searchbox").fill(email);
  await expect(rowsOf(page, "Users")).toHaveCount(1);
  await page.getByRole("link", { name: email }).click();
  await page.getByRole("radio", { name: /^None/ }).check();
  await page.getByRole("button", { name: "Save role" }).click();
  await expect.poll(async () => (await platform.getUser(email)).data.platform_role).toBeNull();
  await page.getByRole("button", { name: "Create password reset link" }).click();
  await useShownLink("the second phrase for tests");
  await page.getByRole("button", { name: "Create sign-in link" }).click();
  await useShownLink();
  await expect(await request.get("/v1/me")).toBeOK();

  await clickAndConfirm(page, "Block");
  expect((await request.get("/v1/me")).status()).toBe(401);
  await page.getByRole("button", { name: "Unblock" }).click();
  await expect(page.getByRole("button", { name: "Block", exact: true })).toBeVisible();
  expect((await platform.getUser(email)).data.blocked).toBe(false);

  const { data: invitation } = await platform.createPlatformInvitation({ email: `x${email}`, role: "platform-viewer" });
  await page.goto("/console/platform/users?tab=invitations");
  await rowsOf(page, "Invitations").filter({ hasText: invitation.email }).getByRole("button").click();
  await confirm(page, "Revoke");
  await expect(platform.getPlatformInvitation(invitation.id)).rejects.toMatchObject({ status: 404 });
});

test("an administrator manages an identity provider and the settings of sign-up", async ({
  page,
  signInAs,
  platform,
}) => {
  await signInAs("platform-admin");
  const name = uniqueName("initech");
  const { data: organization } = await platform.createOrganization({ slug: name });
  await page.goto("/console/platform/sign-in?new");
  await page.getByLabel("Short name").fill(name);
  await page.getByLabel("Issuer").fill("https://sso.example.com");
  await page.getByLabel("Client ID").fill("tessera");
  await page.getByLabel("Client secret").fill("a secret");
  await page.getByLabel("Restrict to organization").fill(name);
  await page.getByRole("button", { name: "Create provider" }).click();

  const panel = page.getByRole("dialog", { name: `Identity provider ${name}` });
  await expect(panel).toContainText(`/console/login/oidc/${name}`);
  await panel.getByLabel("Display name").fill(`SSO of ${name}`);
  await panel.getByLabel("Client secret").fill("another secret");
  await expectAccessible(page);
  await panel.getByRole("button", { name: "Save" }).click();
  await page.getByRole("link", { name: `SSO of ${name}` }).click();
  expect((await platform.getIdentityProvider(name)).data.organization).toBe(organization.id);
  await clickAndConfirm(page, "Delete provider", name);
  await expect(platform.getIdentityProvider(name)).rejects.toMatchObject({ status: 404 });

  // Another test depends on these settings, so the request does not reach the API.
  await page.route("**/v1/platform/sign-up", (route) =>
    route.request().method() === "PUT"
      ? route.fulfill({ json: route.request().postDataJSON(), headers: { etag: '"r2"' } })
      : route.fallback(),
  );
  await page.getByLabel("Allow sign-ups").check();
  await page.getByLabel("Allowed email domains").fill("Example.com\n\n example.org ");
  await page.getByLabel("Daily sign-up limit").fill("5");
  const put = page.waitForRequest((sent) => sent.method() === "PUT");
  await page.getByRole("button", { name: "Save" }).click();
  const expected = { enabled: true, mail_domains: ["example.com", "example.org"], sign_ups_per_day: 5 };
  expect((await put).postDataJSON()).toMatchObject(expected);
});
