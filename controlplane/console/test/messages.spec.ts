import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { MqttClient } from "mqtt";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";

const MARKUP = "<img src=x onerror=alert(1)>";

async function retain(device: MqttClient, topics: string[], payload: string | Buffer) {
  for (let first = 0; first < topics.length; first += 100) {
    const part = topics.slice(first, first + 100);
    await Promise.all(part.map((topic) => device.publishAsync(topic, payload, { qos: 1, retain: true })));
  }
}

test("a retained message is set, found in the tree, edited and removed", async ({ page, customer, platform }) => {
  const topic = `site//${MARKUP}`;
  const stored = async () => (await platform.getRetainedMessage(customer.tenant, topic)).data;
  await page.goto(customer.path("retained"));
  await page.getByRole("link", { name: "Create retained message" }).click();
  await page.getByRole("textbox", { name: "Topic", exact: true }).fill("site/+");
  await page.getByRole("textbox", { name: "Payload" }).fill(`{"a":1,"a":"${MARKUP}"}`);
  await page.getByRole("button", { name: "Save and publish" }).click();
  await expect(page.getByRole("alert")).toContainText("allowed only in topic filters");
  await page.getByRole("textbox", { name: "Topic", exact: true }).fill(topic);
  await page.getByRole("button", { name: "MQTT 5 properties" }).click();
  await page.getByLabel("Content type").fill("application/json");
  await page.getByRole("button", { name: "Save and publish" }).click();

  const rows = page.getByRole("treeitem");
  const chosen = page.getByRole("region", { name: "Selected topic" });
  await expect(rows).toHaveText(["site", "(empty level)", MARKUP]);
  await expect(chosen.locator("pre")).toHaveText(`{ "a": 1, "a": "${MARKUP}" }`);
  await expect(page.locator("img")).toHaveCount(0);

  const tree = page.getByRole("tree");
  for (const key of ["Home", "ArrowLeft"]) await tree.press(key);
  await expect(rows).toHaveText(["site"]);
  for (const key of ["ArrowRight", "ArrowDown", "Enter"]) await tree.press(key);
  await expect(chosen.getByRole("heading")).toHaveText("site//#");
  await expectAccessible(page);
  await chosen.getByRole("link", { name: topic }).click();

  await page.getByRole("link", { name: "Edit" }).click();
  await page.getByRole("dialog").getByRole("group", { name: "Format of the payload" }).getByLabel("Hex").check();
  await page.getByRole("textbox", { name: "Payload" }).fill("01 ff");
  await page.getByRole("button", { name: "Save and publish" }).click();
  await expect(chosen.locator("pre")).toContainText("0000  01 ff");
  expect(await stored()).toMatchObject({ payload_base64: "Af8=", content_type: "application/json" });

  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByLabel("to confirm").fill(topic);
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await expect(page.getByText("No retained messages")).toBeVisible();
  await expect(stored()).rejects.toMatchObject({ status: 404 });
});

test("a long level is paged, a large payload downloaded, and a purge counted first", async ({
  page,
  customer,
  platform,
  connect,
}) => {
  const device = await connect(await customer.addCredential("fleet"), "fleet");
  const image = randomBytes(300_000);
  const states = Array.from({ length: 1_050 }, (_, number) => `devices/${number}/state`);
  await retain(device, states, "on");
  await retain(device, ["firmware"], image);

  await page.goto(customer.path("retained?topic=devices/1049/state"));
  const row = (name: string) => page.getByRole("treeitem", { name, exact: true });
  await expect(row("state")).toHaveAttribute("aria-selected", "true");
  await expect(row("100")).toHaveCount(0);
  await row("Show more").click();
  await expect(row("100")).toBeVisible();
  await expect(row("1049")).toHaveCount(1);

  await page.getByRole("link", { name: "List", exact: true }).click();
  await page.getByRole("searchbox", { name: "Topic filter" }).fill("+");
  await page.getByRole("link", { name: "firmware" }).click();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download" }).click();
  expect(image.equals(await readFile(await (await download).path()))).toBe(true);
  await page.getByRole("button", { name: "Close" }).click();

  const left = async () => (await platform.listRetainedMessages(customer.tenant).page()).data.map(({ topic }) => topic);
  await page.getByRole("link", { name: "Purge" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Topic filter").fill("devices/+/state");
  await dialog.getByRole("button", { name: "Count messages" }).click();
  await expect(dialog).toContainText("matches 1,050 retained messages");
  await dialog.getByLabel("to confirm").fill("devices");
  await dialog.getByRole("button", { name: "Purge" }).click();
  await expect(dialog.getByRole("alert")).toContainText("Type the filter exactly");
  expect(await left()).toContain("devices/0/state");
  await dialog.getByLabel("to confirm").fill("devices/+/state");
  await dialog.getByRole("button", { name: "Purge" }).click();
  await expect(dialog).toBeHidden();
  expect(await left()).toEqual(["firmware"]);
});

test("a viewer sees who would receive a topic, but no payload", async ({ page, customer, connect, signInAs }) => {
  const login = await customer.addCredential("backend");
  await (await connect(login, "a/b")).subscribeAsync("jobs/+", { qos: 1 });
  await (await connect(login, "worker")).subscribeAsync("$share/pool/jobs/#");
  await signInAs("viewer", customer.organization);
  await page.goto(customer.path("retained"));
  await expect(page.getByText("Permission required")).toBeVisible();

  await page.getByRole("link", { name: "Messages", exact: true }).click();
  await page.getByRole("searchbox").fill("Jobs/1");
  await expect(page.getByText("No subscribers")).toBeVisible();
  await page.getByRole("searchbox").fill("jobs/1");
  await expect(page.getByRole("row", { name: /^worker/ })).toContainText("$share/pool/jobs/#");
  await page.getByRole("row", { name: /^a\/b/ }).getByRole("link", { name: "Why not delivered?" }).click();
  await expect(page).toHaveURL(customer.path("explain?client_id=a%2Fb&topic=jobs%2F1"));
});
