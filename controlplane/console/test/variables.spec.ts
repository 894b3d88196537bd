import { APPLIED, button, dialog, field, save } from "./support/access";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

test("a policy with variables is tested with values, and a new label is previewed", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { tenant } = customer;
  await platform.putPolicy(tenant, "site", {
    statements: [{ effect: "allow", actions: ["publish", "subscribe"], topics: ["sites/{label.site}/#"] }],
  });
  await page.goto(customer.path("policies?policy=site&edit"));
  const policy = dialog(page, "Policy site");
  await button(policy, "Test").click();
  await expect(policy.getByText("Allowed", { exact: true })).toBeVisible();
  await expect(policy.getByRole("definition").filter({ hasText: "site-1" })).toBeVisible();
  await field(policy, "{label.site}").fill("+");
  await button(policy, "Test").click();
  await expect(policy.getByText("No valid value")).toBeVisible();
  await expectAccessible(page);

  const gateway = { username: "gateway", policy_name: "site", labels: { site: "berlin" } };
  const { data: login } = await platform.createCredential(tenant, gateway, APPLIED);
  const device = await connect(login, "gateway");
  await device.subscribeAsync("sites/berlin/down", { qos: 1 });
  await page.goto(customer.path("credentials?credential=gateway"));
  const credential = dialog(page, "Credential gateway");
  await expect(field(credential, "Topic")).toHaveValue("sites/berlin/hello");
  await button(credential, "Test").click();
  await expect(credential.getByText("Allowed", { exact: true })).toBeVisible();
  await credential.getByRole("link", { name: "Edit" }).click();
  await field(credential, "Label 1: value").fill("paris");
  await expect(credential.getByText("This policy would deny")).toBeVisible();
  await save(credential);
  await expect.poll(() => device.connected).toBe(false);
});

test("an issuer warns until it lists the claim that its policy uses", async ({ page, customer, platform }) => {
  await platform.putTokenIssuer(customer.tenant, "app", {
    issuer: `https://${customer.tenant}.example.com`,
    audience: "app",
    algorithms: ["HS256"],
    keys: { keys: [{ kty: "oct", kid: "one", k: Buffer.alloc(32, 7).toString("base64url") }] },
    policy: { statements: [{ effect: "allow", actions: ["publish"], topics: ["sites/{claim.site}/#"] }] },
  });
  await page.goto(customer.path("token-issuers"));
  await page.getByRole("link", { name: "app", exact: true }).click();
  const panel = dialog(page, "Token issuer app");
  await expect(panel).toContainText("has no value until");
  await panel.getByRole("link", { name: "Edit" }).click();
  await field(panel, /^Variable claims/).fill("site, team");
  await save(panel);
  await expect(panel).not.toContainText("has no value until");
  expect((await platform.getTokenIssuer(customer.tenant, "app")).data.variable_claims).toEqual(["site", "team"]);
});
