import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

test.afterEach(({ platform }) => platform.putBranding({ product_name: "Tessera" }));

test("the operator names the product, and a visitor sees that name and its links", async ({ page, signInAs }) => {
  await signInAs("platform-admin");
  await page.goto("/console/platform/branding");
  await page.getByLabel("Product name").fill("Acme <Cloud>");
  const field = page.getByLabel("Terms of service URL");
  await field.fill("example.com/terms");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(field).toHaveAttribute("aria-invalid", "true");
  await field.fill("https://example.com/terms");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page).toHaveTitle("Branding · Acme <Cloud>");
  await expect(page.getByRole("link", { name: "Acme <Cloud>" })).toBeVisible();
  await expectAccessible(page);

  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page).toHaveTitle("Sign in · Acme <Cloud>");
  const links = page.getByRole("navigation", { name: "Help and legal" }).getByRole("link");
  await expect(links).toHaveAttribute("href", "https://example.com/terms");
  await expect(page.locator("body")).not.toContainText("Tessera");
  await expectAccessible(page);
});
