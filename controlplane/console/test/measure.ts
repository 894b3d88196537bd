// Measures the console with long lists and floods of messages: npm run measure
import { once } from "node:events";
import { connect as connectTcp, type Socket } from "node:net";
import type { Locator, Page } from "@playwright/test";
import { expectLoaded } from "./support/checks";
import { expect, test } from "./support/fixtures";

const TENANTS = 20_000;
const CLIENTS = 50_000;
const TOPICS = 10_000;
const MESSAGES_PER_SECOND = 5_000;
const SECONDS = 10;

test.describe.configure({ mode: "serial", timeout: 900_000 });

function report(line: string) {
  process.stdout.write(`${line}\n`);
}

async function forEachNumber(count: number, atOnce: number, action: (number: number) => Promise<unknown>) {
  let next = 0;
  const work = async () => {
    while (next < count) await action(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

/** A packet of MQTT 3.1.1 with less than 128 bytes. MQTT.js would take the processor time that is to be measured. */
function packet(type: number, ...parts: string[]) {
  const body = parts.join("");
  return Buffer.from(String.fromCharCode(type, body.length) + body, "latin1");
}

function prefixed(text: string) {
  return String.fromCharCode(0, text.length) + text;
}

async function logIn(port: number, username: string, password: string, clientId: string) {
  const socket = connectTcp(port, "127.0.0.1");
  // The flags ask for a stored session, and there is no keep alive.
  socket.write(packet(0x10, prefixed("MQTT"), "\x04\xc0\0\0", ...[clientId, username, password].map(prefixed)));
  const [connack] = await once(socket, "data");
  if (connack[3] !== 0) throw new Error(`${clientId} was refused with ${connack[3]}`);
  return socket;
}

async function time(what: string, action: () => Promise<unknown>, result: Locator) {
  const start = performance.now();
  await action();
  await result.waitFor();
  report(`${what}: ${Math.round(performance.now() - start)} ms`);
}

async function timeList(page: Page, what: string, path: string, search: string, nameOf: (number: number) => string) {
  const row = (number: number) => page.getByText(nameOf(number), { exact: true });
  await time(`${what}, loading the page`, () => page.goto(path), row(0));
  await time(`${what}, next page`, () => page.getByRole("button", { name: "Next" }).click(), row(60));
  await time(`${what}, search`, () => page.getByRole("searchbox", { name: search }).fill(nameOf(19_999)), row(19_999));
}

/** @param counted The word that follows the page's count of messages. */
async function measureFlood(page: Page, device: Socket, topicOf: (number: number) => string, counted: string) {
  const longTasks = await page.evaluateHandle(() => {
    const durations: number[] = [];
    const observer = new PerformanceObserver((list) => durations.push(...list.getEntries().map((one) => one.duration)));
    observer.observe({ type: "longtask" });
    return durations;
  });
  const browser = await page.context().newCDPSession(page);
  await browser.send("Performance.enable", { timeDomain: "threadTicks" });
  const busySeconds = async () =>
    (await browser.send("Performance.getMetrics")).metrics.find(({ name }) => name === "ThreadTime")?.value ?? 0;

  const [before, start, total] = [await busySeconds(), performance.now(), MESSAGES_PER_SECOND * SECONDS];
  for (let sent = 0; sent < total;) {
    await new Promise((next) => setTimeout(next, 2));
    const due = Math.min(total, ((performance.now() - start) * MESSAGES_PER_SECOND) / 1000);
    for (; sent < due; sent++) device.write(packet(0x30, prefixed(topicOf(sent)), `{"sequence":${sent}}`));
  }
  await time(
    `all ${total} messages shown after the last`,
    async () => {},
    page.getByText(`${total.toLocaleString("en")} ${counted}`),
  );
  report(`main thread busy: ${Math.round((100 * ((await busySeconds()) - before)) / SECONDS)} %`);
  report(`tasks of more than 50 ms: [${await longTasks.jsonValue()}]`);
}

test("the workbench at a high rate", async ({ page, platform, ready, signInAs }) => {
  await platform.createTenant({ slug: "rate", plan: "enterprise" });
  const { secret = "" } = (await platform.createCredential("rate", { username: "m" }, { wait: "applied" })).data;
  const device = await logIn(ready.mqtt_ports[0] ?? 0, "rate.m", secret, "meter");
  await signInAs("platform-admin");
  await page.goto("/console/tenants/rate/workbench");
  await page.getByRole("button", { name: "Connect", exact: true }).click();
  await page.getByRole("button", { name: "Subscribe", exact: true }).click();
  await expect(page.getByText("QoS 0 · 0 messages")).toBeVisible();
  await expectLoaded(page);
  await measureFlood(page, device, (number) => `meters/${number % 200}`, "received");
  device.destroy();
});

test("the explorer with many topics at a high rate", async ({ page, platform, ready, signInAs }) => {
  await platform.createTenant({ slug: "tree", plan: "enterprise" });
  const { secret = "" } = (await platform.createCredential("tree", { username: "m" }, { wait: "applied" })).data;
  const device = await logIn(ready.mqtt_ports[0] ?? 0, "tree.m", secret, "meter");
  await signInAs("platform-admin");
  await page.goto("/console/tenants/tree/explorer?topic=meters/0/state");
  await expect(page.getByRole("status", { name: "Connection" })).toContainText("Live");
  await page.getByRole("button", { name: "Expand all" }).click();
  await measureFlood(page, device, (number) => `meters/${number % TOPICS}/state`, "messages");
  await time("search", () => page.getByRole("searchbox").fill("/7777/"), page.getByText("7777", { exact: true }));
  device.destroy();
});

test("a list of many clients", async ({ page, platform, ready, signInAs }) => {
  const nameOf = (number: number) => `c-${String(number).padStart(5, "0")}`;
  await platform.createTenant({ slug: "many", plan: "dev" });
  const { secret = "" } = (await platform.createCredential("many", { username: "d" }, { wait: "applied" })).data;
  await forEachNumber(CLIENTS, 100, async (number) => {
    const socket = await logIn(ready.mqtt_ports[number % 3] ?? 0, "many.d", secret, nameOf(number));
    socket.write(packet(0xe0));
    await once(socket, "close");
  });
  await signInAs("platform-admin");
  await timeList(page, `${CLIENTS} clients`, "/console/tenants/many/clients", "Client ID or username", nameOf);
});

test("a list of many tenants", async ({ page, platform, signInAs }) => {
  const nameOf = (number: number) => `a-${String(number).padStart(5, "0")}`;
  await forEachNumber(TENANTS, 4, (number) => platform.createTenant({ slug: nameOf(number), plan: "free" }));
  await signInAs("platform-admin");
  await timeList(page, `${TENANTS} tenants`, "/console/platform/tenants", "Search by name", nameOf);
});
