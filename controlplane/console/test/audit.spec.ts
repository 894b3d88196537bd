import { text } from "node:stream/consumers";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { rowsOf } from "./support/tables";

test("the audit log shows a change as a difference, filters, and gives a file", async ({
  page,
  customer,
  platform,
}) => {
  const { tenant, organization, email } = customer;
  await platform.createCredential(tenant, { username: "pump", labels: { site: "oslo", stage: "test" } });
  await platform.patchCredential(tenant, "pump", { labels: { stage: "live" } });
  await page.goto(customer.path("audit-log"));
  const rows = rowsOf(page, "Audit log");
  await expect(rows.first()).toContainText("Operator");
  await page.getByRole("link", { name: "Changed credential pump" }).click();
  await expect(page.getByRole("deletion")).toHaveText(['"stage": "test"']);
  await expect(page.getByRole("insertion")).toHaveText(['"stage": "live"']);
  await expectAccessible(page);

  await page.getByRole("link", { name: "View resource history" }).click();
  await expect(rows.getByRole("link")).toHaveText(["Changed credential pump", "Created credential pump"]);
  await page.getByLabel("Action").selectOption("Created credential");
  await expect(rows).toHaveCount(1);
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download CSV" }).click();
  const lines = (await text(await (await download).createReadStream())).trim().split("\n");
  expect(lines.slice(1)).toEqual([expect.stringContaining("create_credential")]);
  await page.getByLabel("To", { exact: true }).fill("2020-01-01");
  await expect(page.getByText("No results")).toBeVisible();

  await page.goto(`/console/organizations/${organization}/audit-log`);
  await page.getByLabel("Actor").selectOption(email);
  await expect(rows.getByRole("link")).toHaveText([`Joined as member ${email}`]);
});
