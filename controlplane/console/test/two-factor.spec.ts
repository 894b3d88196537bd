import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { expect, PASSWORD, test, uniqueName } from "./support/fixtures";
import { mailedLink } from "./support/mail";
import { clickAndConfirm } from "./support/people";
import { enrol, enterCode } from "./support/secondFactor";

async function openSignedOut(page: Page, path: string): Promise<void> {
  await page.goto("about:blank");
  await page.context().clearCookies();
  await page.goto(path);
}

test("a required second factor is set up, and passwords and links ask for it", async ({ page, customer, platform }) => {
  const members = `/console/organizations/${customer.organization}/members`;
  await page.goto(members);
  await page.getByLabel("Require two-factor authentication").check();
  await page.getByRole("button", { name: "Update requirement" }).click();
  const { nextCode, recoveryCodes } = await enrol(page);
  await expect(page.getByRole("cell", { name: "On", exact: true })).toBeVisible();

  await openSignedOut(page, members);
  await page.getByLabel("Email address").fill(customer.email);
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await enterCode(page, "123");
  await expect(page.getByRole("alert")).toContainText("6 digits");
  await expectAccessible(page);
  await enterCode(page, await nextCode());
  await expect(page).toHaveURL(members);

  const reset = await platform.createPasswordResetLink(customer.email);
  await openSignedOut(page, `/console/link#token=${reset.data.token}`);
  await page.getByLabel("New password").fill(`${PASSWORD} again`);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Use a recovery code" }).click();
  await enterCode(page, recoveryCodes[0]);
  await expect(page).toHaveURL(/\/tenants\//);

  const signIn = await platform.createSignInLink(customer.email);
  await openSignedOut(page, `/console/link#token=${signIn.data.token}`);
  await enterCode(page, recoveryCodes[1]);
  await expect(page).toHaveURL(/\/tenants\//);
});

test("a newcomer is led from the link to the setup, and on", async ({ page, customer, platform }) => {
  await platform.putSecondFactorRequirement(customer.organization, { required: true });
  const email = `${uniqueName("new")}@example.com`;
  await platform.createInvitation(customer.organization, { email, role: "viewer" });
  await openSignedOut(page, await mailedLink(email));
  await page.getByLabel("New password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await enrol(page);
  await expect(page).toHaveURL(/\/tenants\//);
});

test("a user changes their address, and the operator resets their factor and deletes them", async ({
  page,
  customer,
  signInAs,
}) => {
  await signInAs("viewer", customer.organization);
  await page.goto("/console/account");
  await page.getByRole("button", { name: "Set up two-factor authentication" }).click();
  const { recoveryCodes } = await enrol(page);
  const email = `${uniqueName("moved")}@example.com`;
  await page.getByRole("link", { name: "Change email" }).click();
  await page.getByLabel("New email address").fill(email);
  await page.getByLabel("Current password").fill(PASSWORD);
  await expectAccessible(page);
  await enterCode(page, recoveryCodes[0]);
  await page.goto(await mailedLink(email));
  await page.getByRole("button", { name: "Confirm email" }).click();
  await expect(page.getByText("9 left")).toBeVisible();
  await expect(page.getByRole("main")).toContainText(email);

  await signInAs("platform-admin");
  await page.goto(`/console/platform/users?user=${email}`);
  await clickAndConfirm(page, "Reset two-factor", email);
  await expect(page.getByRole("dialog").getByText("Off", { exact: true })).toBeVisible();
  await clickAndConfirm(page, "Delete user", email);
  await expect(page.getByText("User deleted.")).toBeVisible();
});
