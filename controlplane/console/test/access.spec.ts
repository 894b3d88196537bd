import { createHmac } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import type { PolicyStatement } from "tessera-sdk";
import { APPLIED, button, deleteShown, dialog, field, save, shownSecret } from "./support/access";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { copiedBy, runInShell } from "./support/shell";

const TOPICS = "Topic filters, one per line";

test("a narrowed policy is tested and previewed before saving disconnects the device", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const { tenant } = customer;
  await page.goto(customer.path("policies?new"));
  await field(page, "Name").fill("device");
  await button(page, "Create policy").click();
  const panel = dialog(page, "Policy device");
  await panel.getByRole("link", { name: "Edit" }).click();
  const { data: login } = await platform.createCredential(
    tenant,
    { username: "valve", policy_name: "device" },
    APPLIED,
  );
  const device = await connect(login, "valve-7");
  await device.subscribeAsync("down/valve/#", { qos: 1 });

  const topics = field(panel.getByRole("group", { name: "Statement 2" }), TOPICS);
  await topics.fill("down/#/command");
  await button(panel, "Save").click();
  await expect(topics).toHaveAccessibleDescription(/whole last level/);
  await expect(panel.getByRole("alert")).toHaveCount(1);
  await panel.getByRole("radio", { name: "JSON" }).check();
  const json = field(panel, "Statements as JSON");
  await expect(json).toHaveAccessibleDescription(/^Statement 2, topic filter 1:/);
  await json.fill((await json.inputValue()).replace("down/#/command", "down/{username}/command"));
  await panel.getByRole("radio", { name: "Form" }).check();
  await expect(topics).toHaveValue("down/{username}/command");

  await panel.getByRole("combobox", { name: "Action" }).selectOption("Subscribe");
  await field(panel, "Topic filter").fill("down/sensor-1/#");
  await button(panel, "Test").click();
  await expect(panel.getByText("Denied", { exact: true })).toBeVisible();
  await button(panel, "Preview").click();
  await expect(panel.getByRole("list", { name: "Affected connections" })).toContainText(
    /valve-7.*Would be disconnected.*down\/valve\/#/,
  );
  await expectAccessible(page);
  expect(device.connected).toBe(true);
  await save(panel);
  await expect.poll(() => device.connected).toBe(false);

  await button(panel, "Rename").click();
  await field(page, "Name").fill("valves");
  await button(dialog(page, "Rename policy"), "Rename").click();
  const renamed = dialog(page, "Policy valves");
  await expect(renamed).toContainText("down/{username}/command");
  expect((await platform.getCredential(tenant, "valve")).data.policy_name).toBe("valves");
  await platform.deleteCredential(tenant, "valve");
  await deleteShown(renamed, "valves");
  expect(await platform.listPolicies(tenant).toArray()).toEqual([]);
});

test("neither a new policy nor an edit replaces somebody else's, and a viewer only reads", async ({
  page,
  customer,
  platform,
  signInAs,
}) => {
  const { tenant } = customer;
  const theirs: PolicyStatement[] = [{ effect: "deny", actions: ["connect"], topics: [] }];
  await platform.putPolicy(tenant, "device", { statements: [] });
  await page.goto(customer.path("policies?policy=device&edit"));
  await button(page, "Backend").click();
  await platform.putPolicy(tenant, "device", { statements: theirs });
  // The second try must fail too, although the page has read everything again after the first.
  for (const _ of ["first", "second"]) {
    const response = page.waitForResponse((one) => one.request().method() === "PUT");
    await button(page, "Save").click();
    expect((await response).status()).toBe(412);
    await expect(page.getByRole("alert")).toContainText("Someone else changed this");
  }

  await button(page, "Close").click();
  await page.getByRole("link", { name: "New policy" }).click();
  await field(page, "Name").fill("device");
  await button(page, "Create policy").click();
  await expect(field(page, "Name")).toHaveAccessibleDescription(/A policy with this name already exists/);
  expect((await platform.getPolicy(tenant, "device")).data.statements).toEqual(theirs);

  await signInAs("viewer", customer.organization);
  await page.goto(customer.path("policies?policy=device"));
  await expect(button(page, "Edit")).toBeDisabled();
  await expect(button(page, "Delete")).toBeDisabled();
  await page.getByRole("combobox", { name: "Action" }).selectOption("Connect");
  await button(page, "Test").click();
  await expect(page.getByText("This statement denies it")).toBeVisible();
});

test("a ban disconnects its client, and keeps it out until it is deleted", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const login = await customer.addCredential("truck");
  const device = await connect(login, "Truck/7 ");
  const stored = async () => (await platform.getBan(customer.tenant, "client-truck-7")).data;
  await page.goto(customer.path("bans?new&client_id=Truck%2F7%20"));
  await page.getByRole("combobox", { name: "Expires" }).selectOption("In 1 day");
  await button(page, "Create ban").click();
  const panel = dialog(page, "Ban client-truck-7");
  await panel.getByRole("link", { name: "Edit" }).click();
  await expect.poll(() => device.connected).toBe(false);
  await expect(connect(login, "Truck/7 ")).rejects.toThrow(/Banned/);

  const { expires_at } = await stored();
  expect(Date.parse(expires_at ?? "")).toBeGreaterThan(Date.now());
  await field(panel, /^Reason/).fill("Publishes in a loop");
  await save(panel);
  expect(await stored()).toMatchObject({ client_ids: ["Truck/7 "], reason: "Publishes in a loop", expires_at });
  await deleteShown(panel, "client-truck-7");
  await connect(login, "Truck/7 ");
});

test("an edit of a token issuer keeps the shared key that the page never sees", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const key = "a shared key that only this test uses";
  const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const issuer = `https://${customer.tenant}.example.com`;
  const claims = { iss: issuer, aud: "app", name: "phone", exp: Math.floor(Date.now() / 1000) + 3600 };
  const signed = `${encode({ alg: "HS256", kid: "one" })}.${encode(claims)}`;
  const token = `${signed}.${createHmac("sha256", key).update(signed).digest("base64url")}`;

  await page.goto(customer.path("token-issuers?new"));
  await field(page, "Name").fill("app");
  await field(page, "Issuer").fill(issuer);
  await page.getByRole("radio", { name: "Enter manually" }).check();
  await field(page, "Key set (JWKS)").fill(
    JSON.stringify({ keys: [{ kty: "oct", kid: "one", k: Buffer.from(key).toString("base64url") }] }),
  );
  await page.getByRole("checkbox", { name: "HS256" }).check();
  await field(page, "Audience").fill("app");
  await button(page, "Create token issuer").click();
  const panel = dialog(page, "Token issuer app");
  await panel.getByRole("link", { name: "Edit" }).click();
  await field(panel, "Username claim").fill("name");
  await save(panel);
  await connect({ username: `${customer.tenant}.phone`, password: token }, "phone");
  await deleteShown(panel, "app");
  expect(await platform.listTokenIssuers(customer.tenant).toArray()).toEqual([]);
});

test("the page's command proves an authority, whose key stays in the browser", async ({
  page,
  customer,
  platform,
}, info) => {
  const cwd = info.outputPath();
  mkdirSync(cwd, { recursive: true });
  const file = (name: string) => readFileSync(info.outputPath(name), "utf8");
  const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  await runInShell(`openssl req -x509 ${newKey} -subj /CN=${customer.tenant} -keyout ca.key -out ca.pem`, { cwd });

  await page.goto(customer.path("authorities?new"));
  await runInShell(await copiedBy(button(page, "Copy the command")), { cwd });
  await field(page, "Name").fill("factory");
  await field(page, "CA certificate").fill(file("ca.key") + file("ca.pem"));
  await field(page, "Verification certificate").fill(file("proof.pem"));
  const request = page.waitForRequest((one) => one.method() === "PUT");
  await button(page, "Create certificate authority").click();
  expect((await request).postData()).not.toContain("PRIVATE KEY");

  const panel = dialog(page, "Certificate authority factory");
  await panel.getByRole("link", { name: "Edit" }).click();
  await panel.getByRole("combobox", { name: "Username from" }).selectOption("DNS name");
  await save(panel);
  const { data } = await platform.getCertificateAuthority(customer.tenant, "factory");
  expect([data.certificate.trim(), data.username_from]).toEqual([file("ca.pem").trim(), "dns_name"]);
  await deleteShown(panel, "factory");
  expect(await platform.listCertificateAuthorities(customer.tenant).toArray()).toEqual([]);
});

test("a login webhook shows each secret once", async ({ page, customer, platform }) => {
  // No device logs in, so nothing calls this address.
  const url = "http://127.0.0.1/logins";
  await page.goto(customer.path("login-webhooks?new"));
  await field(page, "Name").fill("logins");
  await field(page, "URL").fill(url);
  await page.getByRole("radio", { name: "Custom permissions" }).check();
  await button(page, "Create login webhook").click();
  const secret = await shownSecret(dialog(page, "New login webhook"));
  await button(page, "Done").click();

  const panel = dialog(page, "Login webhook logins");
  await button(panel, "Rotate secret").click();
  await button(page, "Create secret").click();
  expect(await shownSecret(dialog(page, "New secret"))).not.toBe(secret);
  await button(page, "Done").click();
  await expect(page.getByText("whsec_")).toHaveCount(0);

  await panel.getByRole("link", { name: "Edit" }).click();
  await panel.getByRole("textbox", { name: "Cache duration (seconds)" }).fill("0");
  await save(panel);
  expect((await platform.getLoginWebhook(customer.tenant, "logins")).data).toMatchObject({
    url,
    cache_seconds: 0,
    former_secret_expires_at: expect.any(String),
    policy: { statements: [{ topics: ["up/{username}/#"] }, { topics: ["down/{username}/#"] }] },
  });
  await deleteShown(panel, "logins");
  expect(await platform.listLoginWebhooks(customer.tenant).toArray()).toEqual([]);
});
