import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Page } from "@playwright/test";
import type { Tessera } from "tessera-sdk";
import { expectAccessible } from "./support/checks";
import { test as base, expect, PASSWORD, uniqueName } from "./support/fixtures";
import { mailedLink } from "./support/mail";
import { confirm } from "./support/people";

/** Each of these characters ends or changes a string in one of the languages. */
const AWKWARD_NAME = `o'neil "$(id)" \\n:<b> שלום🙂`;

interface Program {
  output: () => string;
  exited: Promise<unknown>;
}

const test = base.extend<{ run: (program: string, ...words: string[]) => Program }>({
  /** Runs a device's program until the test ends. */
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  run: async ({}, use) => {
    const children: ChildProcess[] = [];
    await use((program, ...words) => {
      // In a process group of its own, the programs of a shell end with it.
      const child = spawn(program, words, { detached: true, stdio: ["ignore", "pipe", "pipe"] });
      children.push(child);
      let output = "";
      for (const stream of [child.stdout, child.stderr])
        stream.setEncoding("utf8").on("data", (text) => (output += text));
      return { output: () => output, exited: once(child, "close") };
    });
    for (const { pid, exitCode } of children) if (pid && exitCode === null) process.kill(-pid);
  },
});

function step(page: Page, title: string) {
  return page.getByRole("listitem", { name: title });
}

function code(page: Page) {
  return step(page, "Create a credential").locator("pre");
}

async function codeIn(page: Page, language: string, mark: string) {
  await page.getByRole("radio", { name: language }).click();
  await expect(code(page)).toContainText(mark);
  return code(page).innerText();
}

async function expectSubscriber(platform: Tessera, tenant: string, name: string) {
  await expect.poll(async () => (await platform.getReceivers(tenant, `down/${name}/commands`)).data.online).toBe(1);
}

test("the first five minutes lead from sign-up to a message and one back", async ({ page, platform, run }) => {
  const tenant = uniqueName("initech");
  const email = `${tenant}@example.com`;
  await platform.putSignUpSettings({ enabled: true, plan: "free" });
  try {
    await page.goto("/console/");
    await page.getByRole("link", { name: "Create account" }).click();
    await page.getByLabel("Organization").fill(tenant);
    await page.getByLabel("Email address").fill(email);
    await page.getByRole("button", { name: "Sign up" }).click();
    await expect(page.getByRole("heading", { name: "Check your email" })).toBeVisible();
    await page.goto(await mailedLink(email));
    await page.getByLabel("Your name").fill("Ada Lovelace");
    await page.getByLabel("New password").fill(PASSWORD);
    await page.getByRole("button", { name: "Create account" }).click();
    await expect(page.getByRole("radio", { name: "free" })).toBeChecked();
  } finally {
    await platform.putSignUpSettings({ enabled: false });
  }
  await page.getByRole("button", { name: "Create tenant" }).click();
  await expect(page).toHaveURL(`/console/tenants/${tenant}/start`);

  await page.getByRole("button", { name: "Create credential" }).click();
  await expect(step(page, "Connect your device")).toContainText("Waiting for sensor-1");
  const first = await code(page).innerText();
  await run("sh", "-c", first.replaceAll(/tsd_\w+/g, "mistyped")).exited;
  const refusal = step(page, "Connect your device").getByRole("alert");
  await expect(refusal).toContainText("Wrong password for");
  await expectAccessible(page);
  await refusal.getByRole("button", { name: "Create new secret" }).click();
  await expect(refusal).toBeHidden();
  const mended = await code(page).innerText();
  expect(mended).not.toBe(first);

  const device = run("sh", "-c", mended);
  await expect(step(page, "Connect your device (done)")).toContainText("sensor-1 is connected");
  await expect(step(page, "Exchange messages (done)")).toContainText("Hello from mosquitto");
  await expectSubscriber(platform, tenant, "sensor-1");
  await page.getByLabel("Your message").fill("open the valve");
  await page.getByRole("button", { name: "Send reply" }).click();
  await expect.poll(device.output).toBe("down/sensor-1/commands open the valve\n");
  await expect(page.getByRole("heading", { name: "Next steps" })).toBeVisible();
  await expectAccessible(page);

  expect(await page.evaluate(() => JSON.stringify([location, localStorage, sessionStorage]))).not.toContain("tsd_");
  await page.goto(`/console/tenants/${tenant}/start`);
  await expect(step(page, "Exchange messages (done)")).toContainText("Hello from mosquitto");
  await page.getByRole("button", { name: "Show code" }).click();
  await expect(code(page)).toContainText("YOUR_SECRET");
  await page.getByRole("button", { name: "Create new secret" }).click();
  await confirm(page, "Create new secret");
  await expect(code(page)).toContainText("tsd_");
});

test("the browser plays the device", async ({ page, customer, platform }) => {
  await customer.addCredential("sensor-1");
  await page.goto(customer.path("start"));
  await expect(page.getByLabel("Username")).toHaveValue("sensor-2");
  await page.getByRole("button", { name: "Simulate device" }).click();
  await expect(step(page, "Exchange messages (done)")).toContainText("Hello from the browser");
  await page.getByRole("button", { name: "Send reply" }).click();
  await expect(page.getByRole("log")).toContainText("received: Hello from the console");

  await page.getByRole("button", { name: "Stop" }).click();
  await expect(step(page, "Connect your device (done)")).toContainText("is offline now");

  await page.reload();
  await page.getByRole("button", { name: "Simulate device" }).click();
  await expect(page.getByRole("log")).toContainText("published to up/sensor-2/hello");
  expect((await platform.getCredential(customer.tenant, "sensor-2")).data.secrets).toHaveLength(1);
});

test("the code quotes any name, and a message is found that came while the page was closed", async ({
  page,
  customer,
  platform,
  run,
}) => {
  await page.goto(customer.path("start"));
  await page.getByLabel("Username").fill("a/b");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toContainText("used in topics");
  await page.getByLabel("Username").fill(AWKWARD_NAME);
  await page.keyboard.press("Enter");
  const curl = await codeIn(page, "curl", "Hello from curl");
  const node = await codeIn(page, "Node.js", "Hello from Node.js");

  const address = page.url();
  await page.goto("about:blank");
  await run("sh", "-c", curl).exited;
  await page.goto(address);
  await expect(step(page, "Exchange messages (done)")).toContainText("Hello from curl");
  await page.getByRole("button", { name: "Send reply" }).click();
  await expect(page.getByText("No subscribers")).toBeVisible();

  const device = run(process.execPath, "--input-type=module", "--eval", node);
  await expect(step(page, "Exchange messages")).toContainText("Hello from Node.js");
  await expect(step(page, "Connect your device")).toContainText(`${AWKWARD_NAME} is connected`);
  await expectSubscriber(platform, customer.tenant, AWKWARD_NAME);
  await page.getByRole("button", { name: "Send reply" }).click();
  await expect.poll(device.output).toContain("received: Hello from the console");
});

test("a client with an identifier and a topic of its own ticks the steps off", async ({ page, customer, connect }) => {
  const login = await customer.addCredential("meter");
  await page.goto(customer.path("start?device=meter"));
  await expect(connect({ username: `${customer.tenant}.metre`, password: "mistyped" }, "007")).rejects.toThrow();
  await expect(step(page, "Connect your device").getByRole("link", { name: "Create credential" })).toBeVisible();

  const device = await connect(login, "007");
  await expect(step(page, "Connect your device (done)")).toContainText("meter is connected");
  await expect(page.getByRole("alert")).toBeHidden();
  // The page sees such a message only once its trace runs.
  await expect(async () => {
    await device.publishAsync("readings/7", "21.5 kWh", { qos: 1 });
    expect(await step(page, "Exchange messages").innerText()).toContain("21.5 kWh");
  }).toPass({ intervals: [250] });
});

test("simulating a device again and again does not lock the real one out", async ({ page, customer, connect }) => {
  const login = await customer.addCredential("pump");
  for (let visit = 0; visit < 2; visit++) {
    await page.goto(customer.path("start?device=pump"));
    await page.getByRole("button", { name: "Simulate device" }).click();
    await expect(page.getByRole("log")).toContainText("published to");
  }
  expect((await connect(login, "pump")).connected).toBe(true);
});

test("the suggested policy keeps the first device working, and one that does not says so", async ({
  page,
  customer,
  platform,
  run,
}) => {
  const { tenant } = customer;
  await page.goto(customer.path("start"));
  await page.getByRole("button", { name: "Create credential" }).click();
  const curl = await codeIn(page, "curl", "Hello from curl");
  const node = await codeIn(page, "Node.js", "Hello from Node.js");
  const device = run(process.execPath, "--input-type=module", "--eval", node);
  await expectSubscriber(platform, tenant, "sensor-1");

  await page.getByRole("link", { name: "Restrict permissions" }).click();
  await page.getByRole("link", { name: "Edit", exact: true }).click();
  await page.getByRole("radio", { name: "Custom permissions" }).click();
  const preview = page.getByRole("status").filter({ hasText: "This policy" });
  await page.getByRole("button", { name: "Backend" }).click();
  await expect(preview).toContainText(/would deny.*up\/sensor-1\/hello.*down\/sensor-1\/commands/);
  await expectAccessible(page);
  await page.getByRole("button", { name: "Device", exact: true }).click();
  await expect(preview).toContainText("still allows");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Credential saved.")).toBeVisible();

  await run("sh", "-c", curl).exited;
  await page.goto(customer.path("start"));
  await expect(step(page, "Exchange messages (done)")).toContainText("Hello from curl");
  await page.getByRole("button", { name: "Send reply" }).click();
  await expect.poll(device.output).toContain("received: Hello from the console");

  await platform.patchCredential(tenant, "sensor-1", { policy: { statements: [] } }, { wait: "applied" });
  const restarted = run(process.execPath, "--input-type=module", "--eval", node);
  await expect.poll(restarted.output).toContain("Publish error: Not authorized");
  await expect(step(page, "Exchange messages")).toContainText("Publishes were denied");
  await expect(step(page, "Exchange messages (done)")).toBeHidden();
});

test("an address that is missing, or that a board cannot reach, is pointed out", async ({
  page,
  customer,
  signInAs,
}) => {
  await page.goto(customer.path("start"));
  await page.getByRole("button", { name: "Create credential" }).click();
  for (const board of ["ESP-IDF", "Arduino"]) {
    await codeIn(page, board, `Hello from ${board}`);
    await expect(page.getByText("Other devices cannot reach this host")).toBeVisible();
  }
  await expectAccessible(page);

  await page.route("**/v1/tenants/*/endpoints", (route) => route.fulfill({ json: { data: [] } }));
  await page.reload();
  await page.getByRole("button", { name: "Show code" }).click();
  await expect(code(page)).toContainText("YOUR_BROKER_HOST");
  await expect(page.getByText("The broker's address is not configured")).toBeVisible();
  await expect(page.getByRole("button", { name: "Simulate device" })).toBeHidden();

  await signInAs("platform-viewer");
  await page.goto("/console/platform");
  await expect(page.getByRole("list", { name: "Setup" })).toContainText("--device-url mqtts://");
  await expectAccessible(page);
});
