import type { Page, WebSocketRoute } from "@playwright/test";
import type { IPublishPacket, MqttClient } from "mqtt";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

const MARKUP = "<img src=x onerror=alert(1)>";

function workbenchOf(page: Page) {
  const subscription = (filter: string) =>
    page.getByRole("listitem").filter({ has: page.getByText(filter, { exact: true }) });
  return {
    status: page.getByRole("status", { name: "Connection" }),
    rows: page.getByRole("listbox").getByRole("option"),
    subscription,
    click: (name: string) => page.getByRole("button", { name, exact: true }).click(),
    fill: (name: string, text: string) => page.getByRole("textbox", { name, exact: true }).fill(text),
    subscribe: async (filter: string) => {
      await page.getByRole("textbox", { name: "Topic filter" }).fill(filter);
      await page.getByRole("combobox", { name: "QoS" }).first().selectOption("1");
      await page.getByRole("button", { name: "Subscribe", exact: true }).click();
    },
  };
}

function nextPacket(device: MqttClient) {
  return new Promise<IPublishPacket>((resolve) =>
    device.once("message", (_topic, _payload, packet) => resolve(packet)),
  );
}

test("the workbench receives, publishes with properties, and asks a device", async ({ page, customer, connect }) => {
  const { status, rows, subscription, click, fill, subscribe } = workbenchOf(page);
  const device = await connect(await customer.addCredential("pump"), "pump");
  await device.subscribeAsync("down/#", { qos: 2 });
  await page.goto(customer.path("workbench"));
  await click("Connect");
  await expect(status).toContainText("Connected");
  await subscribe("up/#");
  await expect(subscription("up/#")).toContainText("QoS 1 · 0 messages");

  const properties = { contentType: "application/json", userProperties: { site: MARKUP } };
  await device.publishAsync(`up/${MARKUP}`, `{"id":12345678901234567890,"note":"${MARKUP}"}`, { qos: 1, properties });
  await expect(subscription("up/#")).toContainText("1 message");
  await page.getByRole("listbox").press("ArrowDown");
  await page.keyboard.press("Enter");
  const panel = page.getByRole("dialog", { name: `Received message up/${MARKUP}` });
  await expect(panel).toContainText(`"id": 12345678901234567890,`);
  await expect(panel).toContainText(`site: ${MARKUP}`);
  await expect(page.locator("img")).toHaveCount(0);
  await click("Close");
  await expect(panel).toBeHidden();
  await page.getByRole("listbox").press("Escape");

  await fill("Topic", "down/valve");
  await page.getByRole("group", { name: "Format of the payload" }).getByLabel("Hex").check();
  await fill("Payload", "00 ff1");
  await click("Publish");
  await expect(page.getByRole("alert")).toContainText("Enter pairs of hex digits");
  await fill("Payload", "00 ff10");
  await click("MQTT 5 properties");
  await fill("Content type", "application/octet-stream");
  await click("Add user property");
  await fill("The name of user property 1", "__proto__");
  await fill("The value of user property 1", "a");
  const command = nextPacket(device);
  await click("Publish");
  expect(await command).toMatchObject({ topic: "down/valve", qos: 1, payload: Buffer.from([0, 255, 16]) });
  expect((await command).properties?.contentType).toBe("application/octet-stream");
  expect(Object.entries((await command).properties?.userProperties ?? {})).toEqual([["__proto__", "a"]]);
  await expect(page.getByText("The broker accepted it.")).toBeVisible();

  await page.getByRole("radio", { name: "Request" }).check();
  const request = nextPacket(device);
  await click("Send request");
  const { responseTopic = "", correlationData } = (await request).properties ?? {};
  await device.publishAsync(responseTopic, "other", { qos: 1, properties: { correlationData: Buffer.from("x") } });
  await device.publishAsync(responseTopic, "open", { qos: 1, properties: { correlationData } });
  await expect(page.getByRole("region", { name: "Response" }).locator("pre")).toHaveText("open");
  await expect(rows).toHaveCount(5);
  await expectAccessible(page);

  await fill("Topic", "nobody/listens");
  await click("Send request");
  await expect(page.getByText("the topic has no subscribers")).toBeVisible();
  await subscribe("$SYS/broker/uptime");
  await expect(subscription("$SYS/broker/uptime")).toContainText(/QoS \d · \d+ message/);
  await page.reload();
  await expect(subscription("up/#")).toContainText("QoS 1 · Waiting for connection");
});

test("a viewer logs in as a device, and reads each refusal in words", async ({
  page,
  customer,
  platform,
  signInAs,
  connect,
}) => {
  const { status, rows, subscription, click, fill, subscribe } = workbenchOf(page);
  const { data: login } = await platform.createCredential(
    customer.tenant,
    { username: "lamp", policy: { statements: [{ effect: "allow", actions: ["publish"], topics: ["up/#"] }] } },
    { wait: "applied" },
  );
  await signInAs("viewer", customer.organization);
  await page.goto(customer.path("workbench"));
  const logIn = async (password: string) => {
    await click("Connect");
    await fill("MQTT username", login.mqtt_username);
    await fill("Password", password);
    await fill("Client ID", "lamp");
    await expect(page.getByText("takes over its session")).toBeVisible();
    await page.getByRole("dialog").getByRole("button", { name: "Connect" }).click();
    await expect(page.getByRole("dialog")).toBeHidden();
  };
  await logIn("wrong");
  await expect(page.getByRole("alert")).toContainText("Not authorized. Invalid username or password.");
  await logIn(login.secret ?? "");
  await expect(status).toContainText("Connected");

  await subscribe("#");
  await expect(subscription("#")).toContainText(
    "Not authorized. The credential's policy does not allow this subscription.",
  );
  await click("Unsubscribe from #");
  await fill("Topic", "down/lamp");
  await click("Publish");
  await expect(page.getByRole("alert")).toContainText("Not authorized.");
  await expect(rows).toContainText(["Failed"]);

  await connect(login, "lamp");
  await expect(page.getByText("took over the session")).toBeVisible();
  await expect(status).toContainText("Not connected");
});

test("subscriptions outlast a new token and a lost connection", async ({ page, customer, platform, connect }) => {
  const { status, subscription, click, subscribe } = workbenchOf(page);
  const device = await connect(await customer.addCredential("pump"), "pump");
  await device.publishAsync("up/state", "on", { qos: 1, retain: true });
  const sockets: WebSocketRoute[] = [];
  await page.routeWebSocket(/mqtt/, (socket) => void sockets.push(socket.connectToServer()));
  await page.clock.install();
  await page.goto(customer.path("workbench"));
  await click("Connect");
  await subscribe("up/#");
  await expect(subscription("up/#")).toContainText("1 message");

  const renewal = page.waitForResponse((response) => response.url().endsWith("/tokens"));
  await page.clock.fastForward("13:00");
  expect((await renewal).ok()).toBe(true);
  await expect(status).toContainText("Token renewed");
  await expect(subscription("up/#")).toContainText("1 message");
  await device.publishAsync("up/reading", "7", { qos: 1 });
  await expect(subscription("up/#")).toContainText("2 messages");

  // Only a loss brings the retained message again.
  await sockets.at(-1)?.close();
  await expect(status).toContainText("Reconnected");
  await expect(subscription("up/#")).toContainText("3 messages");

  await page.getByRole("link", { name: "Limits" }).click();
  await expect.poll(async () => (await platform.getReceivers(customer.tenant, "up/x")).data.clients).toBe(0);
});

test("a burst of 5,000 messages is counted whole, and the last 1,000 are kept", async ({ page, customer, connect }) => {
  const { rows, subscription, click, subscribe } = workbenchOf(page);
  const device = await connect(await customer.addCredential("meter"), "meter");
  await page.goto(customer.path("workbench"));
  await click("Connect");
  await subscribe("burst");
  await expect(subscription("burst")).toContainText("0 messages");
  for (let first = 1; first <= 5_000; first += 100) {
    const numbers = Array.from({ length: 100 }, (_, offset) => first + offset);
    await Promise.all(numbers.map((number) => device.publishAsync("burst", `no. ${number}`, { qos: 1 })));
  }
  await expect(page.getByText("5,000 received")).toBeVisible();
  await expect(page.getByText("1,000 kept")).toBeVisible();
  await expect(rows.first()).toContainText("no. 5000");
  expect(await rows.count()).toBeLessThan(30);
  await page.getByRole("listbox").press("End");
  await expect(rows.last()).toContainText("no. 4001");

  await device.publishAsync("burst", "late", { qos: 1 });
  await click("1 newer message");
  await expect(rows.first()).toContainText("late");
  await page.getByRole("searchbox").fill("NO. 450");
  await expect(rows).toHaveCount(10);
  await click("Clear");
  await expect(page.getByText("No messages yet")).toBeVisible();
});

test("an idle workbench names the next step, pings within a minute, and notices silence", async ({
  page,
  customer,
}) => {
  const { status, subscription, click, subscribe } = workbenchOf(page);
  const PINGRESP = 0xd0;
  let swallowed = 0;
  await page.routeWebSocket(/mqtt/, (socket) => {
    socket.connectToServer().onMessage((frame) => (frame[0] === PINGRESP ? swallowed++ : socket.send(frame)));
  });
  await page.clock.install();
  await page.goto(customer.path("workbench"));
  await click("Connect");
  await expect(page.getByText(/^Subscribe to a topic filter/)).toBeVisible();
  await subscribe("up/#");
  await expect(subscription("up/#")).toContainText("0 messages");
  await expect(page.getByText("Waiting for messages")).toBeVisible();
  await page.clock.fastForward(30_000);
  await expect.poll(() => swallowed).toBeGreaterThan(0);
  await page.clock.fastForward(30_000);
  await expect(status).toContainText("Reconnected");
});
