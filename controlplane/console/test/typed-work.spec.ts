import type { Locator, Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { type Customer, expect, PASSWORD, test } from "./support/fixtures";
import { confirm, shownOnce } from "./support/people";
import { enrol, enterCode } from "./support/secondFactor";

async function beginDraft(page: Page, customer: Customer): Promise<Locator> {
  await page.goto(customer.path("credentials"));
  await page.getByRole("link", { name: "New credential" }).first().click();
  const field = page.getByRole("dialog").getByLabel("Username");
  await field.fill("half-typed");
  return field;
}

/** Returns what covers the page. */
async function endSession(page: Page): Promise<Locator> {
  await page.context().clearCookies();
  await page.keyboard.press("Enter");
  const cover = page.getByRole("dialog", { name: "Your session has ended" });
  await expect(cover).toBeVisible();
  return cover;
}

test("Escape and the back button ask before they discard a draft or a secret", async ({ page, customer }) => {
  const field = await beginDraft(page, customer);
  for (let presses = 0; presses < 5; presses++) await page.keyboard.press("Escape");
  await expectAccessible(page);
  await confirm(page, "Keep editing");
  await page.evaluate(() => history.back());
  await confirm(page, "Keep editing");
  await expect(field).toHaveValue("half-typed");

  await field.press("Enter");
  const secret = await shownOnce(page);
  await page.keyboard.press("Escape");
  await confirm(page, "Go back");
  expect(await shownOnce(page)).toBe(secret);
  await page.getByRole("button", { name: "Close" }).click();
  await confirm(page, "Yes, close");
  await expect(page.getByRole("dialog")).toHaveCount(0);
});

test("a link asks before it discards the form of a page", async ({ page, customer }) => {
  await page.goto(customer.path("start"));
  await page.getByLabel("Username").fill("half-typed");
  await page.getByRole("link", { name: "Limits", exact: true }).click();
  await confirm(page, "Discard");
  await expect(page).toHaveURL(customer.path("limits"));
});

test("a draft outlasts the session, through a sign-in with a second factor", async ({ page, customer }) => {
  await page.goto("/console/account");
  await page.getByRole("button", { name: "Set up two-factor authentication" }).click();
  const { nextCode } = await enrol(page);
  const field = await beginDraft(page, customer);
  const cover = await endSession(page);
  for (const key of ["Escape", "Escape", "Control+k"]) await page.keyboard.press(key);
  await cover.getByLabel("Password").fill("not the password");
  await page.keyboard.press("Enter");
  await expect(cover.getByRole("alert")).toBeVisible();
  await expectAccessible(page);
  await cover.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await enterCode(page, await nextCode());
  await expect(cover).toBeHidden();
  await expect(field).toHaveValue("half-typed");
  await field.press("Enter");
  expect(await shownOnce(page)).toContain("tsd_");
});

test("another user does not get the draft", async ({ page, customer, signInAs }) => {
  const field = await beginDraft(page, customer);
  const cover = await endSession(page);
  await signInAs("owner", customer.organization);
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await expect(cover).toBeHidden();
  await expect(field).toHaveValue("");

  await field.fill("another draft");
  await endSession(page);
  await cover.getByRole("button", { name: "switch account" }).click();
  await expect(page).toHaveURL(/\/console\/login/);
  await expect(page.getByRole("dialog")).toHaveCount(0);
});

test("a limit typed as 20.000 is not saved as 20", async ({ page, customer, platform, signInAs }) => {
  const saved = async () =>
    (await platform.getQuotas(customer.tenant)).data.data.find(({ name }) => name === "connections")?.limit;
  await signInAs("platform-admin");
  await page.goto(customer.path("limits?limit=connections"));
  const field = page.getByRole("dialog").getByRole("textbox").first();
  await page.getByLabel("Reason").fill("A larger fleet");
  await field.fill("20.000");
  await field.press("Enter");
  await expect(page.getByRole("alert")).toContainText("Leave out thousands separators");
  expect(await saved()).toBe(10_000);
  await field.fill("20000");
  await field.press("Enter");
  await expect.poll(saved).toBe(20_000);
});

test("an edit overwrites a newer retained message only on request", async ({ page, customer, platform }) => {
  const stored = async () => (await platform.getRetainedMessage(customer.tenant, "state")).data.payload;
  await platform.putRetainedMessage(customer.tenant, "state", { payload: "first" });
  await page.goto(customer.path("retained?edit=state"));
  await page.getByRole("textbox", { name: "Payload" }).fill("edited");
  await platform.putRetainedMessage(customer.tenant, "state", { payload: "from the device" });
  await page.getByRole("button", { name: "Save and publish" }).click();
  await expect(page.getByRole("dialog")).toContainText("from the device");
  expect(await stored()).toBe("from the device");
  await expectAccessible(page);
  await page.getByRole("button", { name: "Overwrite and publish" }).click();
  await expect.poll(stored).toBe("edited");
});
