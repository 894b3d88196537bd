import { text } from "node:stream/consumers";
import type { Locator, Page } from "@playwright/test";
import type { MqttClient } from "mqtt";
import { isInnerConnection } from "../app/parts/mqtt/clients";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { rowsOf } from "./support/tables";

const APPLIED = { wait: "applied" } as const;
const STORED_SESSION = { clean: false, properties: { sessionExpiryInterval: 86_400 } };
const MARKUP = "<img src=x onerror=alert(1)>";

function openTab(page: Page, name: string) {
  return page.getByRole("navigation", { name: "Client details" }).getByRole("link", { name }).click();
}

/** Presses a button that asks first, and confirms it. */
async function confirm(page: Page, label: string, name?: string) {
  await page.getByRole("button", { name: label, exact: true }).click();
  const dialog = page.getByRole("dialog", { name: /\?$/ });
  if (name !== undefined) await dialog.getByRole("textbox").fill(name);
  await dialog.getByRole("button", { name: label, exact: true }).click();
  await expect(dialog).toBeHidden();
}

/** A trace leaves out the records of a node that answers late. So the device goes on sending, as real ones do. */
async function publishUntilShown(publish: () => Promise<unknown>, shown: Locator) {
  await expect.poll(() => publish().then(() => shown.count())).toBeGreaterThan(0);
}

/** The topics and payloads that a device gets from now on. */
function inboxOf(device: MqttClient) {
  const inbox: string[] = [];
  device.on("message", (topic, payload) => inbox.push(`${topic} ${payload}`));
  return inbox;
}

test("a long queued payload is shown beyond the start that its list has, and is downloaded whole", async ({
  page,
  customer,
  connect,
}) => {
  const login = await customer.addCredential("cameras");
  const camera = await connect(login, "../camera", STORED_SESSION);
  await camera.subscribeAsync("firmware", { qos: 1 });
  await camera.endAsync();
  const payload = `${"start ".repeat(400)}middle ${"水".repeat(100_000)}`;
  await (await connect(login, "backend")).publishAsync("firmware", payload, { qos: 1 });
  await page.goto(customer.path("client?id=../camera&tab=queue&message=0"));
  await expect(page.getByRole("dialog")).toContainText("middle");
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download" }).click();
  expect((await text(await (await download).createReadStream())) === payload).toBe(true);
});

test("a sleeping device: its subscriptions, its queue, and why it gets nothing", async ({
  page,
  customer,
  connect,
  platform,
}) => {
  const { tenant } = customer;
  const valve = await connect(await customer.addCredential("valves"), "valve-1", STORED_SESSION);
  await valve.subscribeAsync("down/valve-1/command", { qos: 1 });
  await valve.endAsync();
  const backend = await connect(await customer.addCredential("backend"), "backend-1");
  for (const command of ["open", "close", "flush"])
    await backend.publishAsync("down/valve-1/command", command, { qos: 1 });

  await page.goto(customer.path("clients"));
  const clients = rowsOf(page, "Clients");
  await expect(clients).toHaveText([/^backend-1Online/, /^valve-1Offline.*valves13$/]);
  await page.getByRole("searchbox", { name: "Client ID or username" }).fill("back");
  await expect(clients).toHaveText([/^backend-1/]);
  await page.getByRole("searchbox", { name: "Client ID or username" }).fill("valves");
  await expect(clients).toHaveText([/^valve-1/]);
  await page.getByRole("radio", { name: "Online" }).click();
  await expect(page.getByText("No results")).toBeVisible();
  await page.getByRole("radio", { name: "Offline" }).click();
  await page.getByRole("link", { name: "valve-1" }).click();
  await expect(rowsOf(page, "Subscriptions")).toHaveText(["down/valve-1/command1"]);

  await openTab(page, "Why not delivered?");
  const verdict = page.getByRole("region", { name: "Verdict" });
  await page.getByLabel("Message topic").fill("down/+/command");
  await page.getByRole("button", { name: "Explain" }).click();
  await expect(page.getByLabel("Message topic")).toHaveAttribute("aria-invalid", "true");
  await page.getByLabel("Message topic").fill("down/valve-1/Command");
  await page.getByRole("button", { name: "Explain" }).click();
  await expect(verdict).toContainText("The message would not be delivered");
  await expect(verdict).toContainText("The nearest is down/valve-1/command");
  await expect(verdict.getByRole("listitem")).toHaveText([/Passed/, /Delayed/, /Failed/, /Not reached/]);
  await expectAccessible(page);
  await page.getByLabel("Message topic").fill("down/valve-1/command");
  await page.getByRole("button", { name: "Explain" }).click();
  await expect(verdict).toContainText("The message would be queued");
  await page.goBack();
  await expect(verdict).toContainText("The message would not be delivered");
  await expect(page.getByLabel("Message topic")).toHaveValue("down/valve-1/Command");

  await openTab(page, "Queue");
  const queue = rowsOf(page, "Queue");
  const queued = async () => (await platform.getClient(tenant, "valve-1")).data.queued_messages;
  await expect(queue).toHaveText([/open/, /close/, /flush/]);
  await queue.nth(1).getByRole("link").click();
  await expect(page.getByRole("dialog")).toContainText("close");
  await confirm(page, "Drop up to here", "valve-1");
  await expect(queue).toHaveText([/flush/]);
  expect(await queued()).toBe(1);
  await confirm(page, "Drop all", "valve-1");
  await expect(page.getByText("The queue is empty")).toBeVisible();
  expect(await queued()).toBe(0);

  await confirm(page, "Delete session", "valve-1");
  await expect(page.getByText("No persistent session", { exact: true })).toBeVisible();
  await expect(platform.getClient(tenant, "valve-1")).rejects.toMatchObject({ status: 404 });
});

test("a trace goes on during a pause, and says why it has ended", async ({ page, customer, connect }) => {
  const sensor = await connect(await customer.addCredential("sensors"), "sensor-1");
  const publish = (payload: string) => sensor.publishAsync("up/sensor-1", payload, { qos: 1 });
  await sensor.subscribeAsync("up/#");
  await page.goto(customer.path("trace"));
  await page.getByLabel("Trace by").selectOption("Topics");
  await page.getByLabel("Topic filter").fill("up/#/x");
  await page.getByRole("button", { name: "Start trace" }).click();
  await expect(page.getByRole("alert")).toContainText("Request refused");
  await page.getByLabel("Topic filter").fill("up/#");
  await page.getByRole("button", { name: "Start trace" }).click();
  await expect(page.getByText("Recording")).toBeVisible();

  const records = rowsOf(page, "Trace");
  const fromClient = records.filter({ hasText: "From client PUBLISH" });
  await publishUntilShown(() => publish("first"), fromClient);
  await page.getByRole("button", { name: "Auto-refresh on" }).click();
  await expect(page.getByRole("button", { name: "Auto-refresh off" })).toBeVisible();
  const countAtPause = await records.count();
  await publishUntilShown(() => publish("second"), page.getByText("Paused, with new records waiting"));
  expect(await records.count()).toBe(countAtPause);
  await page.getByRole("button", { name: "Auto-refresh off" }).click();
  await expect.poll(() => records.count()).toBeGreaterThan(countAtPause);

  await fromClient.last().getByRole("link").click();
  await expect(page.getByRole("dialog", { name: "PUBLISH from client" })).toContainText("first");
  await expectAccessible(page);
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Stop" }).click();
  await expect(page.getByText("Stopped at")).toBeVisible();

  // The server ends this trace after a second instead of ten minutes.
  await page.route(/\/v1\/.*\/trace\?/, (route) => route.continue({ url: `${route.request().url()}&seconds=1` }));
  await page.getByRole("button", { name: "Restart" }).click();
  await expect(page.getByText("Time limit reached at")).toBeVisible();
  await expect(fromClient).toHaveCount(0);
});

test("what devices write is only text, and each action reaches the right client", async ({
  page,
  customer,
  connect,
  platform,
}) => {
  const { tenant } = customer;
  await platform.patchTenant(tenant, { settings: { event_log: "on" } }, APPLIED);
  const login = await customer.addCredential("devices");
  const marked = await connect(login, MARKUP, STORED_SESSION);
  const dots = await connect(login, "../..");
  const reversed = await connect(login, "a\u202e+/#", STORED_SESSION);
  const inbox = inboxOf(dots);
  await marked.subscribeAsync(MARKUP, { qos: 1 });
  await marked.endAsync();
  await dots.publishAsync(MARKUP, MARKUP, { qos: 1 });

  await page.goto(customer.path("clients"));
  await expect(rowsOf(page, "Clients").getByRole("link")).toHaveText(["../..", MARKUP, "a\\u{202e}+/#"]);
  await page.getByRole("link", { name: "../..", exact: true }).click();
  await page.getByRole("link", { name: "Add subscription" }).click();
  await page.getByLabel("Topic filter").fill(`../${MARKUP}/+`);
  await page.getByRole("button", { name: "Add", exact: true }).click();
  await expect(rowsOf(page, "Subscriptions")).toContainText([`../${MARKUP}/+`]);
  await openTab(page, "Trace");
  await expect(page.getByText("Recording")).toBeVisible();
  await page.getByRole("link", { name: "Send message" }).click();
  await page.getByLabel("Payload").fill(MARKUP);
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await expect.poll(() => inbox).toEqual([`../${MARKUP}/test ${MARKUP}`]);
  await publishUntilShown(
    () => dots.publishAsync(`../${MARKUP}/test`, MARKUP),
    rowsOf(page, "Trace").filter({ hasText: `../${MARKUP}/test ${MARKUP}` }),
  );
  await openTab(page, "Subscriptions");
  await confirm(page, "Remove");
  expect(await platform.listSubscriptionsByQuery(tenant, "../..").toArray()).toEqual([]);
  await confirm(page, "Disconnect");
  await expect.poll(() => dots.connected).toBe(false);
  await expect(page.getByText("An administrator disconnected it.")).toBeVisible();
  expect(reversed.connected).toBe(true);

  await page.getByRole("main").getByRole("link", { name: "Clients" }).click();
  await page.getByRole("link", { name: "Last seen" }).click();
  await expect(rowsOf(page, "Last seen").getByRole("link")).toHaveText(["../..", "a\\u{202e}+/#", MARKUP]);
  await page.getByRole("link", { name: "a\\u{202e}+/#" }).click();
  await confirm(page, "Delete session", "delete");
  await expect.poll(() => reversed.connected).toBe(false);
  const left = (await platform.listClients(tenant).toArray()).map(({ client_id }) => client_id);
  expect(left.filter((id) => !isInnerConnection(id))).toEqual([MARKUP]);
  await openTab(page, "Events");
  await expect(rowsOf(page, "Events").filter({ hasText: "a\\u{202e}+/# went offline" })).toHaveCount(1);

  await page.goto(customer.path(`explain?${new URLSearchParams({ client_id: MARKUP, topic: MARKUP })}`));
  await expect(page.getByRole("region", { name: "Verdict" })).toContainText(`${MARKUP} has been offline`);
  await page.getByRole("link", { name: "View events" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(MARKUP);
  await openTab(page, "Queue");
  await expect(rowsOf(page, "Queue")).toContainText([MARKUP + MARKUP]);
  await page.getByRole("link", { name: "Ban", exact: true }).click();
  await expect(page).toHaveURL((url) => url.pathname.endsWith("/bans") && url.searchParams.get("client_id") === MARKUP);
});

test("a viewer sees why an unknown client was refused, but no payloads", async ({
  page,
  customer,
  connect,
  signInAs,
}) => {
  await expect(connect(await customer.addCredential("door"), "..")).rejects.toThrow();
  await signInAs("viewer", customer.organization);
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  await page.goto(customer.path("client?id=..&tab=queue"));
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("..");
  await expect(page.getByText("A connection with this client ID was refused")).toBeVisible();
  await expect(page.getByText("Requires the Developer role")).toBeVisible();
  await openTab(page, "Trace");
  await expect(page.getByText("Requires the Developer role")).toBeVisible();
  await expect(page.getByRole("button", { name: "Ban", exact: true })).toBeDisabled();
  expect(refused).toEqual([]);
});
