import type { Page } from "@playwright/test";
import {
  allowedTopics,
  ORGANIZATION_TOPICS,
  PLATFORM_TOPICS,
  TENANT_TOPICS,
  type Topic,
} from "../app/shell/navigation";
import { expectAccessible, expectLoaded } from "./support/checks";
import { expect, test } from "./support/fixtures";

function pathsOf(topics: readonly Topic[], names: { tenant: string; organization: string }) {
  return topics.flatMap(({ pages }) =>
    pages.map(
      ({ to }) => `/console${to.replace("$tenant", names.tenant).replace("$organization", names.organization)}`,
    ),
  );
}

/** Opens each page as the browser's back button would, which is quicker than loading the console again. */
async function visit(page: Page, paths: string[], check: (path: string) => Promise<void>) {
  await page.goto("/console/account");
  await expectLoaded(page);
  for (const path of paths) {
    await page.evaluate((path) => {
      document.querySelector("h1")?.setAttribute("data-former", "");
      history.pushState({}, "", path);
    }, path);
    await expect(page.locator("h1[data-former]"), path).toHaveCount(0);
    await expectLoaded(page);
    await expect(page.locator("h1"), path).not.toHaveText(/not found|could not be shown/);
    await check(path);
  }
}

test("every page of the demo is accessible, wide and light", async ({ page, ready, signInAs }) => {
  await signInAs("platform-admin");
  const paths = pathsOf([...TENANT_TOPICS, ...ORGANIZATION_TOPICS, ...PLATFORM_TOPICS], ready);
  await visit(page, paths, () => expectAccessible(page));
});

test.describe(() => {
  test.use({ viewport: { width: 390, height: 800 }, colorScheme: "dark" });

  test("every page of a new customer and of the platform is accessible, narrow and dark", async ({
    page,
    customer,
    signInAs,
  }) => {
    await visit(page, pathsOf([...TENANT_TOPICS, ...ORGANIZATION_TOPICS], customer), () => expectAccessible(page));
    await page.getByRole("button", { name: "Menu" }).click();
    await expectAccessible(page);
    await page.goto("about:blank");
    await signInAs("platform-viewer");
    await visit(page, pathsOf(PLATFORM_TOPICS, customer), () => expectAccessible(page));
  });
});

test("no page that a viewer is offered makes a request that is refused", async ({ page, customer, signInAs }) => {
  await signInAs("viewer", customer.organization);
  const { memberships } = await (await page.request.get("/v1/me")).json();
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  const topics = allowedTopics([...TENANT_TOPICS, ...ORGANIZATION_TOPICS], memberships[0].scopes);
  await visit(page, pathsOf(topics, customer), async () => expect(refused).toEqual([]));
});

test("every page whose reads fail says so", async ({ page, customer, signInAs }) => {
  await signInAs("platform-admin");
  const readsOfTheFrame = ["/v1/me", `/v1/tenants/${customer.tenant}`, `/v1/organizations/${customer.organization}`];
  const problem = { status: 400, code: "bad_request", detail: "this read is broken", request_id: "1" };
  await page.route(
    ({ pathname }) => pathname.startsWith("/v1/") && !readsOfTheFrame.includes(pathname),
    (route) => route.fulfill({ status: problem.status, json: problem }),
  );
  const paths = pathsOf([...TENANT_TOPICS, ...ORGANIZATION_TOPICS, ...PLATFORM_TOPICS], customer);
  const needsNoRead = ["explain", "receivers", "trace", "events", "settings"].map(customer.path);
  await visit(page, paths, async (path) => {
    if (!needsNoRead.includes(path)) await expect(page.getByRole("main"), path).toContainText("This read is broken.");
  });
});

const INTERNALS =
  /\b0x[\da-f]{2}\b|\b(cluster|needs|below) level\b|\blevel \d\b|\bnode:?\s+\d|\b\d{16,20}\b|\d+ nodes?\b/i;

test("customers see no cluster level, node id or hexadecimal code until they unfold it", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  await platform.patchTenant(customer.tenant, { settings: { event_log: "on" } }, { wait: "applied" });
  const login = await customer.addCredential("pump");
  await expect(connect(login, "stranger", { password: "not the secret" })).rejects.toThrow();
  const device = await connect(login, "pump");
  await expect(device.publishAsync("$delayed/5/valve", "open", { qos: 1 })).rejects.toThrow();
  await page.goto(customer.path("drops"));
  await expect(page.getByRole("main")).toContainText("topic name invalid");

  const expectNoInternals = async (path: string) =>
    expect(await page.locator("body").innerText(), path).not.toMatch(INTERNALS);
  const details = [
    "client?id=pump",
    "limits?q=e",
    "credentials?credential=pump",
    "limits?limit=packet_bytes_max",
    "explain?client_id=pump&topic=$delayed/5/valve",
    "settings",
  ];
  const paths = [...pathsOf([...TENANT_TOPICS, ...ORGANIZATION_TOPICS], customer), ...details.map(customer.path)];
  await visit(page, paths, expectNoInternals);

  await page.getByText("Advanced settings").click();
  await page.getByLabel("Wildcard subscriptions").selectOption("Not allowed");
  await page.getByRole("button", { name: "Save settings" }).click();
  await expect(page.getByText("Settings saved.")).toBeVisible();
  await expectNoInternals("the advanced settings");
  await page.getByText("Protocol details").first().click();
  await expect(page.getByRole("main")).toContainText(INTERNALS, { useInnerText: true });
});
