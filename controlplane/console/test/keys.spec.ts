import type { Page } from "@playwright/test";
import { Tessera } from "tessera-sdk";
import { expectAccessible } from "./support/checks";
import { expect, test, uniqueName } from "./support/fixtures";
import { clickAndConfirm, shownOnce } from "./support/people";
import { rowsOf } from "./support/tables";

/** Sends the form that is open, and returns a client with the new key. */
async function createKey(page: Page, url: string, name: string) {
  await page.getByRole("textbox", { name: "Name" }).fill(name);
  await page.getByRole("button", { name: "Create key" }).click();
  const apiKey = await shownOnce(page);
  await page.getByRole("button", { name: "Done" }).click();
  await expect(page.getByText(apiKey)).toHaveCount(0);
  return new Tessera({ url, apiKey });
}

/** The panel knows the scopes of each role by itself, so they are compared with those that the key really has. */
async function checkScopesAndDelete(page: Page, client: Tessera) {
  const { name, api_key, scopes } = (await client.whoami()).data;
  await page.goto(`${new URL(page.url()).pathname}?key=${api_key}`);
  const items = page.getByRole("list", { name: "Scopes" }).getByRole("listitem");
  await expect(items).toHaveCount(scopes.length);
  expect((await items.allInnerTexts()).map((text) => text.split(" ").at(-1)).sort()).toEqual(scopes.toSorted());
  await clickAndConfirm(page, "Delete", name);
  await expect(client.whoami()).rejects.toMatchObject({ status: 401 });
}

test("a key that is made in the page works until it is deleted", async ({ page, customer, ready }) => {
  await page.goto(customer.path("keys"));
  await page.getByRole("link", { name: "Create key" }).click();
  await page.getByRole("radio", { name: /^Administrator/ }).check();
  await page.getByLabel("Expires").selectOption("In 30 days");
  const backend = await createKey(page, ready.api_url, "Backend");
  await expect(rowsOf(page, "API keys")).toContainText(["Administrator"]);
  await backend.createCredential(customer.tenant, { username: "pump" });
  expect((await backend.whoami()).data.expires_at).toBeTruthy();
  await checkScopesAndDelete(page, backend);

  await page.goto(`/console/organizations/${customer.organization}/keys?new`);
  await page.getByLabel("Customize scopes").check();
  await page.getByLabel("billing:read").check();
  await page.getByLabel("usage:read").check();
  await expectAccessible(page);
  const accounting = await createKey(page, ready.api_url, "Accounting");
  expect((await accounting.whoami()).data.scopes.toSorted()).toEqual(["billing:read", "usage:read"]);
  await checkScopesAndDelete(page, accounting);
});

test("a key with the role Backend creates tenants", async ({ page, customer, ready }) => {
  await page.goto(`/console/organizations/${customer.organization}/keys?new`);
  await page.getByRole("radio", { name: /^Backend/ }).check();
  const backend = await createKey(page, ready.api_url, "Provisioning");
  await expect(rowsOf(page, "API keys")).toContainText(["Backend"]);
  await backend.createTenant({ slug: uniqueName("initech"), plan: "free" });
  await checkScopesAndDelete(page, backend);
});

test("a key of the platform has the scopes that the page says", async ({ page, signInAs, ready }) => {
  await signInAs("platform-admin");
  await page.goto("/console/platform/keys?new");
  await checkScopesAndDelete(page, await createKey(page, ready.api_url, uniqueName("monitoring")));
});
