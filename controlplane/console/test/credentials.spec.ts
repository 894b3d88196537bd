import { APPLIED, button, deleteShown, dialog, field, save, shownSecret } from "./support/access";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { copiedBy, runInShell } from "./support/shell";

const BCRYPT_HASH = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

test("a credential that the page creates connects, and is edited, rotated and deleted", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { tenant } = customer;
  const name = "a/b+ <i>007";
  const logIn = (password: string, clientId: string) => connect({ username: `${tenant}.${name}`, password }, clientId);
  const stored = async () => (await platform.getCredentialByQuery(tenant, name)).data;
  await platform.putPolicy(tenant, "open", {
    statements: [{ effect: "allow", actions: ["publish"], topics: ["up/#"] }],
  });

  await page.goto(customer.path(`credentials?new&username=${encodeURIComponent(name)}`));
  const form = dialog(page, "New credential");
  await form.getByRole("radio", { name: "Shared policy" }).check();
  await form.getByRole("combobox", { name: "Policy" }).selectOption("open");
  await button(form, "Add label").click();
  await field(form, "Label 1: name").fill("Site");
  await field(form, "Label 1: value").fill("north");
  await button(form, "Create credential").click();
  await expect(field(form, "Label 1: name")).toHaveAttribute("aria-invalid", "true");
  await expect(field(form, "Label 1: name")).toBeFocused();
  await expectAccessible(page);
  await field(form, "Label 1: name").fill("site");
  await button(form, "Create credential").click();
  const secret = await shownSecret(form);
  await expect(form.locator("pre", { hasText: /^mosquitto_pub/ })).toContainText(secret);
  const device = await logIn(secret, "pump");
  await device.publishAsync("up/state", "on", { qos: 1, retain: true });
  expect(await stored()).toMatchObject({ policy_name: "open", labels: { site: "north" } });

  await button(form, "Done").click();
  await page.getByRole("link", { name }).click();
  const panel = dialog(page, `Credential ${name}`);
  await expect(panel.getByRole("row", { name: "pump Online" })).toBeVisible();
  await expect(page.getByText(secret)).toHaveCount(0);
  await field(panel, "Topic").fill("down/state");
  await button(panel, "Test").click();
  await expect(panel.getByText("Denied", { exact: true })).toBeVisible();

  await button(panel, "Rotate secret").click();
  await page.getByRole("checkbox", { name: "Use short secret" }).check();
  await button(page, "Create secret").click();
  const newSecret = await shownSecret(dialog(page, "New secret"));
  expect(newSecret).toHaveLength(32);
  await logIn(newSecret, "second");
  await button(page, "Done").click();

  await panel.getByRole("link", { name: "Edit" }).click();
  await panel.getByRole("radio", { name: "Everything" }).check();
  await field(panel, "Label 1: name").fill("hall");
  await panel.getByLabel("New password").fill("a chosen password");
  await save(panel);
  const edited = await stored();
  expect([edited.policy ?? null, edited.labels, edited.secrets.length]).toEqual([null, { hall: "north" }, 2]);
  await logIn("a chosen password", "third");

  const reader = await connect(await customer.addCredential("reader"), "reader");
  await reader.publishAsync("up/state/last", "on", { qos: 1, retain: true });
  const received: string[] = [];
  reader.on("message", (topic) => received.push(topic));
  await deleteShown(panel, name, (confirmation) => confirmation.getByRole("checkbox").check());
  await expect.poll(() => device.connected).toBe(false);
  // The purged message would come before the one below its topic.
  await reader.subscribeAsync("up/#", { qos: 1 });
  await expect.poll(() => received).toEqual(["up/state/last"]);
});

test("the copied curl command creates the credential of the form", async ({ page, customer, platform, ready }) => {
  const name = `O'Brien "$HOME" \`id\``;
  await page.goto(customer.path("credentials?new"));
  await field(page, "Username").fill(name);
  await page.getByRole("radio", { name: /^Client certificate/ }).check();
  await field(page, "Certificate").fill("ab".repeat(32));
  await page.getByRole("radio", { name: "Custom permissions" }).check();
  await button(page, "Read only").click();
  const command = await copiedBy(button(page, "Copy as curl"));
  expect(await platform.listCredentials(customer.tenant).toArray()).toEqual([]);

  await runInShell(command, { env: { TESSERA_API_KEY: ready.platform_api_key } });
  expect((await platform.getCredentialByQuery(customer.tenant, name)).data).toMatchObject({
    secrets: [],
    certificates: [{ fingerprint: "ab".repeat(32) }],
    policy: { statements: [{ effect: "allow", actions: ["subscribe"], topics: ["#"] }] },
  });
  await button(page, "Create credential").click();
  await expect(field(page, "Username")).toHaveAccessibleDescription(/taken/);
});

test("once there is a policy, a new credential needs a choice, and may have no secret", async ({
  page,
  customer,
  platform,
}) => {
  await platform.putPolicy(customer.tenant, "device", { statements: [] });
  await page.goto(customer.path("credentials?new&username=pump"));
  await page.getByRole("radio", { name: /^No secret/ }).check();
  await button(page, "Create credential").click();
  await expect(page.getByRole("alert")).toHaveText("Choose what its devices may do.");
  await page.getByRole("radio", { name: "Custom permissions" }).check();
  const first = page.getByRole("group", { name: "Statement 1" });
  await first.getByRole("checkbox", { name: "Connect" }).check();
  await first.getByLabel("Client IDs").fill("{username}");
  await button(page, "Create credential").click();
  await button(page, "Done").click();
  const { data } = await platform.getCredential(customer.tenant, "pump");
  expect(data.secrets).toEqual([]);
  expect(data.policy?.statements[0]).toEqual({ effect: "allow", actions: ["connect"], topics: ["{username}"] });
});

test("an import warns of a username that begins with its tenant", async ({ page, customer }) => {
  const username = `${customer.tenant}.meter-1`;
  await page.goto(customer.path("credentials?import"));
  await field(page, "Credentials as JSON").fill(JSON.stringify([{ username, password_hash: BCRYPT_HASH }]));
  await button(page, "Import").click();
  await expect(page.getByRole("dialog")).toContainText(`must connect as ${customer.tenant}.${username}`);
});

test("an import names what it refuses, and the filters find the rest", async ({ page, customer, connect }) => {
  await connect(await customer.addCredential("gateway"), "gateway");
  const credentials = [
    { username: "pump-1", password_hash: BCRYPT_HASH, labels: { site: "north" } },
    { username: "pump-2", password_hash: BCRYPT_HASH },
    { username: "gateway", password_hash: BCRYPT_HASH },
  ];
  await page.goto(customer.path("credentials?import"));
  const chooser = page.waitForEvent("filechooser");
  await button(page, "Choose file").click();
  await (await chooser).setFiles({
    name: "pumps.json",
    mimeType: "application/json",
    buffer: Buffer.from(JSON.stringify({ credentials })),
  });
  await expect(field(page, "Credentials as JSON")).toHaveValue(/pump-2/);
  await button(page, "Import").click();
  await expect(page.getByText("Imported 2 of 3 credentials")).toBeVisible();
  await expect(page.getByRole("table", { name: "Failed entries" })).toContainText(/gateway.*taken/);
  await button(page, "Done").click();

  const names = page.getByRole("table", { name: "Credentials" }).getByRole("link");
  await expect(names).toHaveText(["gateway", "pump-1", "pump-2"]);
  await page.getByRole("radio", { name: "Online" }).click();
  await expect(names).toHaveText(["gateway"]);
  await page.getByRole("radio", { name: "All" }).click();
  await page.getByRole("searchbox", { name: "Search by username prefix" }).fill("pump");
  await expect(names).toHaveText(["pump-1", "pump-2"]);
  await page.getByRole("searchbox", { name: "Label" }).fill("site=north");
  await expect(names).toHaveText(["pump-1"]);
});

test("refused connections are grouped by cause, and lead to their mend", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { tenant } = customer;
  const login = await customer.addCredential("truck");
  await platform.putBan(tenant, "floods", { usernames: ["truck"] }, APPLIED);
  await Promise.all([
    expect(connect(login, "truck-1")).rejects.toThrow(),
    expect(connect(login, "truck-2")).rejects.toThrow(),
    expect(connect({ username: `${tenant}.stranger`, password: "a password" }, "<b>1")).rejects.toThrow(),
  ]);
  await expect.poll(() => platform.listConnectAttempts(tenant).toArray()).toHaveLength(3);

  await page.goto(customer.path("refusals"));
  await expect(page.getByRole("heading", { level: 2 })).toHaveText(["Banned", "Unknown username"]);
  await expect(page.getByRole("table", { name: "Banned" }).getByRole("link")).toHaveCount(2);
  await page.getByRole("link", { name: "stranger" }).click();
  const panel = dialog(page, "Unknown username");
  await expect(panel).toContainText("There is no credential for stranger.");
  await expect(panel).toContainText("<b>1");
  await panel.getByRole("link", { name: "Create credential" }).click();
  await expect(field(page, "Username")).toHaveValue("stranger");
});
