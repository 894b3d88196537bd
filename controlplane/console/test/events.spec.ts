import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Locator } from "@playwright/test";
import { verifyEventWebhook } from "tessera-sdk";
import { expectAccessible } from "./support/checks";
import { test as base, expect } from "./support/fixtures";
import { rowsOf } from "./support/tables";

const MARKUP = "<img src=x onerror=alert(1)>";

/** A customer's web service, on loopback. */
interface Service {
  url: string;
  /** What it answers. */
  status: number;
  accepted: { headers: IncomingHttpHeaders; body: string }[];
}

const test = base.extend<{ service: Service }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  service: async ({}, use) => {
    const service: Service = { url: "", status: 204, accepted: [] };
    const server = createServer(async (request, response) => {
      const body = await text(request).catch(() => undefined);
      if (body !== undefined && service.status === 204) service.accepted.push({ headers: request.headers, body });
      response.writeHead(service.status).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    service.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/events`;
    await use(service);
    server.close().closeAllConnections();
  },
});

async function takeSecret(dialog: Locator) {
  const secret = await dialog.getByText(/^whsec_/).innerText();
  await dialog.getByRole("button", { name: "Done" }).click();
  return secret;
}

test("live events follow the history without a gap or a duplicate", async ({ page, customer, connect, platform }) => {
  const logged = async () => (await platform.listEvents(customer.tenant).toArray()).length;
  const streams = new Set<unknown>();
  page.on("request", (request) => request.url().includes("/events/stream") && streams.add(request));
  page.on("requestfinished", (request) => streams.delete(request));
  page.on("requestfailed", (request) => streams.delete(request));
  await platform.patchTenant(customer.tenant, { settings: { event_log: "off" } }, { wait: "applied" });
  await page.goto(customer.path("events"));
  await page.getByRole("button", { name: "Turn on event log" }).click();
  await expect(page.getByText("No events yet")).toBeVisible();
  const login = await customer.addCredential("sensors");

  const events = rowsOf(page, "Events");
  const first = await connect(login, MARKUP);
  await expect(events).toContainText([`${MARKUP} connected from 127.0.0.1 with MQTT 5.`]);

  await page.getByRole("button", { name: "Auto-refresh on" }).click();
  await expect.poll(() => streams.size).toBe(0);
  await first.endAsync();
  await expect.poll(logged).toBe(2);
  await expect(events).toHaveCount(1);

  // This event comes after the stream has begun, and before the history is read. So both have it.
  const connectMeanwhile = async () => {
    await connect(login, "second");
    await expect.poll(logged).toBe(3);
  };
  await page.route(/\/events\?.*order=newest/, (route) => connectMeanwhile().then(() => route.continue()), {
    times: 1,
  });
  await page.getByRole("button", { name: "Auto-refresh off" }).click();
  await expect(events).toHaveCount(3);
  await connect(login, "third");
  const all = [/third connected/, /second connected/, /went offline: the device closed/, /> connected/];
  await expect(events).toHaveText(all);

  await page.getByRole("searchbox", { name: "Filter by client ID" }).fill(MARKUP);
  await expect(events).toHaveText(all.slice(2));
  await page.getByRole("radio", { name: "History" }).click();
  await expect.poll(() => streams.size).toBe(0);
  await page.getByLabel("Event type").selectOption("Client disconnected");
  await expect(events).toHaveText(all.slice(2, 3));
  await events.getByRole("link").click();
  await expect(page.getByRole("dialog")).toContainText(`"subject": "${MARKUP}"`);
  await expectAccessible(page);
});

test("a webhook is created, tested, sent again, changed, rotated and deleted", async ({
  page,
  customer,
  connect,
  platform,
  service,
}) => {
  const { tenant } = customer;
  await platform.patchTenant(tenant, { settings: { event_log: "on" } }, { wait: "applied" });
  const login = await customer.addCredential("sensors");
  const subjects = (secret: string) =>
    service.accepted
      .flatMap(({ headers, body }) => verifyEventWebhook(secret, headers, body))
      .flatMap(({ subject }) => subject ?? []);
  await platform.putEventWebhook(tenant, "taken", { url: service.url, events: ["tessera.spend.reached.v1"] });

  await page.goto(customer.path("webhooks?new"));
  const form = page.getByRole("dialog", { name: "New webhook" });
  await form.getByLabel("Name").fill("taken");
  await form.getByLabel("URL").fill(service.url);
  await form.getByLabel("Selected events").check();
  await form.getByLabel("Client connected").check();
  await form.getByLabel("Single event").check();
  await form.getByLabel("Add headers").check();
  await form.getByRole("textbox", { name: "Headers" }).fill("Authorization: Bearer a:b");
  await form.getByRole("button", { name: "Create webhook" }).click();
  await expect(form.getByText("A webhook with this name already exists.")).toBeVisible();
  await expectAccessible(page);
  await form.getByLabel("Name").fill("backend");
  await form.getByRole("button", { name: "Create webhook" }).click();
  const secret = await takeSecret(form);

  const panel = page.getByRole("dialog", { name: "Webhook backend" });
  const sendTest = () => panel.getByRole("button", { name: "Send test event" }).click();
  service.status = 500;
  await sendTest();
  await expect(page.getByRole("dialog", { name: "Test delivery" })).toContainText("500 Failed");
  await page.keyboard.press("Escape");
  service.status = 204;
  await connect(login, "sensor-1");
  await expect.poll(() => subjects(secret)).toContain("sensor-1");
  await expect(rowsOf(page, "Recent deliveries").first()).toContainText("204 Delivered");
  await expect(panel.getByText("Up to date")).toBeVisible();

  service.accepted = [];
  await panel.getByRole("button", { name: "Resend events" }).click();
  await page.getByLabel("Date and time").fill("2020-01-01T00:00");
  await page.getByRole("button", { name: "Resend", exact: true }).click();
  await expect.poll(() => subjects(secret)).toContain("sensor-1");

  await panel.getByRole("link", { name: "Settings" }).click();
  await panel.getByRole("button", { name: "Rotate secret" }).click();
  await page.getByLabel("Previous secret").selectOption("Expire in 1 hour");
  await page.getByRole("button", { name: "Rotate", exact: true }).click();
  const rotated = await takeSecret(page.getByRole("dialog", { name: "Rotate secret" }));
  await expect(panel.getByText("also signed with the previous secret")).toBeVisible();
  await panel.getByLabel("All events").check();
  await panel.getByRole("button", { name: "Save" }).click();
  await expect.poll(async () => (await platform.getEventWebhook(tenant, "backend")).data.events ?? []).toEqual([]);
  service.accepted = [];
  await connect(login, "sensor-2");
  await expect.poll(() => subjects(rotated)).toContain("sensor-2");
  // Saving has kept the headers and the format.
  expect(service.accepted.at(-1)?.headers).toMatchObject({
    authorization: "Bearer a:b",
    "content-type": "application/json",
  });
  await expect(panel.getByText("Current headers: Authorization.")).toBeVisible();
  await panel.getByLabel("Replace headers").check();
  await panel.getByRole("button", { name: "Save" }).click();
  await expect(panel.getByLabel("Add headers")).not.toBeChecked();

  await panel.getByRole("button", { name: "Delete webhook" }).click();
  const question = page.getByRole("dialog", { name: "Delete this webhook?" });
  await question.getByRole("textbox").fill("backend");
  await question.getByRole("button", { name: "Delete webhook" }).click();
  await expect(rowsOf(page, "Webhooks")).toHaveText([/^taken/]);
  await expect(platform.getEventWebhook(tenant, "backend")).rejects.toMatchObject({ status: 404 });
});
