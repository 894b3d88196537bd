import type { Tessera } from "tessera-sdk";
import { billingCalendar } from "./support/calendar";
import { expectAccessible } from "./support/checks";
import { test as base, expect, PASSWORD } from "./support/fixtures";
import { readReadyFile, startDev } from "./support/installation";
import { mailedLink } from "./support/mail";
import { enrol, enterCode } from "./support/secondFactor";

const EURO = 1_000_000;
const EMAIL = "ada@initech.example";

// It changes the date and the rules of sign-in, so it has an installation of its own.
const test = base.extend<object, { dev: Awaited<ReturnType<typeof startDev>> }>({
  dev: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
    async ({}, use) => {
      const dev = await startDev("--mqtt-port 18960 --api-port 17960");
      await use(dev);
      await dev.stop();
    },
    { scope: "worker" },
  ],
  ready: [({ dev }, use) => use(readReadyFile(dev.readyFile)), { scope: "worker" }],
});

async function openForBusiness(platform: Tessera) {
  const pricesOf = (base: number, message: number) => ({
    prices: { currency: "EUR", base: base * EURO, messages: { price: message * EURO } },
  });
  await platform.createPlanVersion("starter", pricesOf(30, 1));
  await platform.createPlanVersion("business", pricesOf(90, 0.25));
  await platform.putSeller({ name: "Example Cloud Ltd" });
  await platform.putSecondFactorSettings({ required_for_members: true, required_for_staff: false });
  await platform.putSignUpSettings({ enabled: true, plan: "starter", other_plans: ["business"] });
}

test("a stranger signs up with a second factor, upgrades in mid-month, and gets the right invoice", async ({
  page,
  platform,
  ready,
  dev,
  connect,
}) => {
  const setDate = billingCalendar(ready);
  await setDate("2100-04-01");
  await openForBusiness(platform);

  await page.goto("/console/");
  await page.getByRole("link", { name: "Create account" }).click();
  await page.getByLabel("Organization").fill("Initech");
  await page.getByLabel("Email address").fill(EMAIL);
  await page.getByRole("button", { name: "Sign up" }).click();
  await page.goto(await mailedLink(EMAIL, dev.mailFolder));
  await page.getByLabel("Your name").fill("Ada Lovelace");
  await page.getByLabel("New password").fill(PASSWORD);
  await page.getByRole("button", { name: "Create account" }).click();
  const { nextCode } = await enrol(page);
  await expect(page.getByText("€30.00 per month")).toBeVisible();
  await page.getByRole("button", { name: "Create tenant" }).click();
  await expect(page).toHaveURL("/console/tenants/initech/start");

  const login = await platform.createCredential("initech", { username: "pump" }, { wait: "applied" });
  const device = await connect(login.data, "pump");
  const charged = async () => (await platform.getTenantInvoice("initech", "current")).data.usage_charges / EURO;
  for (const level of ["1", "2", "3"]) await device.publishAsync("level", level, { qos: 1 });
  await expect.poll(charged).toBe(3);

  await setDate("2100-04-16");
  await page.goto("/console/tenants/initech/billing");
  await page.getByRole("button", { name: "Change plan" }).click();
  const panel = page.getByRole("dialog", { name: "Change plan" });
  await panel.getByRole("radio", { name: "business" }).check();
  await expect(panel).toContainText("€90.00 per month");
  await expect(panel).toContainText("The invoice for April 2100 rises by €30.00");
  await panel.getByRole("button", { name: "Confirm change" }).click();
  await expect(panel).toBeHidden();
  for (const level of ["4", "5"]) await device.publishAsync("level", level, { qos: 1 });
  await expect.poll(charged).toBe(3.5);

  await page.goto("about:blank");
  await page.context().clearCookies();
  await setDate("2100-05-01");
  await setDate("2100-05-02");
  await page.goto(await mailedLink(EMAIL, dev.mailFolder, /\/console\/\S+\/invoice\?\S+/));
  await page.getByLabel("Email address").fill(EMAIL);
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await enterCode(page, await nextCode());

  const invoice = page.getByRole("article");
  await expect(invoice).toContainText(/Example Cloud Ltd.*Initech/s);
  // Each plan costs half of its base price, and prices its own messages.
  await expect(invoice.getByRole("table")).toContainText([/€15\.00.*€3\.00/s, /€45\.00.*€0\.50/s]);
  await expect(invoice).toContainText("Total before tax€63.50This invoice includes no tax.");
  await expect(invoice).toContainText(/16\s*–\s*30 Apr, prorated/);
  expect((await platform.getPlatformInvoice("1")).data).toMatchObject({ month: "2100-04", total: 63.5 * EURO });
  await expectAccessible(page);
});
