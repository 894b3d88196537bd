import { APPLIED, button, dialog } from "./support/access";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { confirm } from "./support/people";
import { rowsOf } from "./support/tables";

test("revoking a secret disconnects its devices, and no others", async ({ page, customer, platform, connect }) => {
  const leaked = await customer.addCredential("pump");
  const { data: current } = await platform.rotateCredential(customer.tenant, "pump", APPLIED);
  const [stale, updated] = [await connect(leaked, "stale"), await connect(current, "updated")];
  await page.goto(customer.path("credentials?credential=pump"));
  const secrets = rowsOf(page, "Valid secrets, passwords and certificates");

  await button(secrets.filter({ hasText: "Previous secret" }), "Revoke").click();
  await expectAccessible(page);
  await confirm(page, "Revoke");
  await expect(secrets).toHaveCount(1);
  await expect.poll(() => stale.connected).toBe(false);
  await expect(connect(leaked, "stale")).rejects.toThrow();
  await updated.publishAsync("still/here", "yes", { qos: 1 });

  await button(secrets, "Revoke").click();
  await expect(dialog(page, "Revoke this secret?")).toContainText("This is the only secret");
  await confirm(page, "Revoke", "pump");
  await expect(button(page, "Generate secret")).toBeVisible();
});
