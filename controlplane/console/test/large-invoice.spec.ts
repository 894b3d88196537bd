import { billingCalendar, billingSql } from "./support/calendar";
import { expectAccessible } from "./support/checks";
import { test as base, expect } from "./support/fixtures";
import { readReadyFile, startDev } from "./support/installation";

const EURO = 1_000_000;

// It changes the date, so it has an installation of its own.
const test = base.extend<object, { dev: Awaited<ReturnType<typeof startDev>> }>({
  dev: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
    async ({}, use) => {
      const dev = await startDev("--mqtt-port 18965 --api-port 17965");
      await use(dev);
      await dev.stop();
    },
    { scope: "worker" },
  ],
  ready: [({ dev }, use) => use(readReadyFile(dev.readyFile)), { scope: "worker" }],
});

test("an invoice with many tenants begins with a summary, and a very large one has no more than that", async ({
  page,
  platform,
  ready,
  signInAs,
}) => {
  await billingCalendar(ready)("2100-04-01");
  await platform.createPlanVersion("fleet", { prices: { currency: "EUR", base: EURO, messages: { price: EURO } } });
  await platform.createOrganization({ slug: "globex", name: "Globex Inc" });
  const addTenants = (first: number, last: number) =>
    billingSql(
      ready,
      `insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
      select decode(md5('site' || n), 'hex'), '1mo', tessera_running_month(), organization_id, 'site-' || n, 'fleet',
        (select version from plans where slug = 'fleet'), 0, n
      from organizations, generate_series(${first}, ${last}) n where slug = 'globex'`,
    );
  const summary = page.getByRole("table", { name: "Summary by tenant" }).getByRole("row");
  const details = page.getByRole("table", { name: /^Charges for/ });
  await signInAs("platform-admin");

  addTenants(1, 12);
  await page.goto("/console/organizations/globex/billing");
  await expect(summary.nth(1)).toHaveText("site-12fleet€1.00€12.00€13.00");
  await expect(summary.last()).toHaveText("2 other tenants€2.00€3.00€5.00");
  await page.goto("/console/organizations/globex/invoice");
  await expect(details).toHaveCount(12);
  await expect(summary).toHaveCount(1 + 12);
  await expectAccessible(page);

  addTenants(13, 502);
  await page.reload();
  await expect(summary.last()).toHaveText("2 other tenants€2.00€3.00€5.00");
  await expect(details).toHaveCount(0);
  await page.goto("/console/platform/invoices?month=2100-04");
  await expect(page.getByRole("row", { name: /Globex Inc/ })).toContainText("€126,755.00");
  await expect(page.getByText("Total before tax").locator("..")).toContainText("€126,755.00");
});
