import { expect, test, uniqueName } from "./support/fixtures";

test("an owner sees prices and what a downgrade would exceed, and changes the plan", async ({
  page,
  customer,
  platform,
}) => {
  const plan = uniqueName("starter");
  await platform.createPlanVersion(plan, {
    quotas: { credentials: { limit: 1 } },
    prices: { currency: "EUR", base: 9_000_000, messages: { included: 5_000, price: 800_000, per: 1_000 } },
  });
  await platform.putOrganizationLimits(customer.organization, { plans: ["free", plan] });
  for (const username of ["pump", "valve"]) await customer.addCredential(username);

  await page.goto(customer.path("billing"));
  await page.getByRole("button", { name: "Change plan" }).click();
  const panel = page.getByRole("dialog", { name: "Change plan" });
  await expect(panel.getByRole("radio")).toHaveCount(2);
  await expect(panel).toContainText("€9.00 per month plus usage");
  await expect(panel).toContainText("Messages: 5,000 included, then €0.80 per 1,000");
  await panel.getByRole("radio", { name: plan }).check();
  await expect(panel).toContainText("Credentials: 2 used, 1 allowed");
  await expect(panel).toContainText("You cannot undo this change");
  await panel.getByRole("button", { name: "Confirm change" }).click();
  await expect(panel).toContainText("Confirm that you accept the lower limits.");
  await panel.getByRole("checkbox").check();
  await panel.getByRole("button", { name: "Confirm change" }).click();
  await expect(panel).toBeHidden();
  expect((await platform.getTenant(customer.tenant)).data.plan).toBe(plan);
});

test("an operator suspends an organization, whose members see why", async ({ page, customer, platform, signInAs }) => {
  const reason = "The invoice for <March> is overdue.";
  const openAsOperator = async (): Promise<void> => {
    await signInAs("platform-admin");
    await page.goto(`/console/platform/organizations?organization=${customer.organization}`);
  };
  await openAsOperator();
  await page.getByRole("button", { name: "Suspend organization" }).click();
  await page.getByRole("dialog", { name: "Suspend" }).getByLabel("Reason").fill(reason);
  await page.getByRole("button", { name: "Suspend", exact: true }).click();
  await expect(page.getByRole("button", { name: "Resume organization" })).toBeVisible();

  await signInAs("owner", customer.organization);
  for (const path of [customer.path(), `/console/organizations/${customer.organization}/billing`]) {
    await page.goto(path);
    await expect(page.getByText(`Reason: ${reason}`)).toBeVisible();
  }

  await openAsOperator();
  await page.getByRole("button", { name: "Resume organization" }).click();
  await expect.poll(async () => (await platform.getTenant(customer.tenant)).data.status).toBe("active");
});
