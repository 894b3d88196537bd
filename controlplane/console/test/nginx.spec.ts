import { readFileSync } from "node:fs";
import { test as base, expect } from "@playwright/test";
import { button } from "./support/access";
import { watchForFaults } from "./support/checks";
import { type Ready, readReadyFile, startDev } from "./support/installation";
import { NginxSetup, PROXY_URL } from "./support/nginx";
import { runInShell } from "./support/shell";

const test = base.extend<{ installation: { ready: Ready; caFile: string } }>({
  /** It gets a further node, so it cannot be the one that other tests share. */
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  installation: async ({}, use) => {
    const dev = await startDev("--nodes 2 --mqtt-port 18840 --api-port 17840");
    const ready = readReadyFile(dev.readyFile);
    const setup = new NginxSetup(ready);
    try {
      await setup.start();
      await use({ ready, caFile: setup.caFile });
    } finally {
      await setup.stop();
      await dev.stop();
    }
  },
});

test.use({ baseURL: PROXY_URL, ignoreHTTPSErrors: true });

test("behind the documented nginx, the console, its curl sample and its web client share one host", async ({
  page,
  installation: { ready, caFile },
}) => {
  const faults = watchForFaults(page.context());
  const shell = (command: string) => runInShell(command, { env: { CURL_CA_BUNDLE: caFile } });
  const post = (path: string, data: object) => page.request.post(path, { data, headers: { origin: PROXY_URL } });
  await expect(await post("/v1/login", ready.admin)).toBeOK();
  await expect(
    await post("/v1/tenants?wait=applied", { slug: "acme", plan: "pro", organization: ready.organization }),
  ).toBeOK();

  await page.goto("/console/tenants/acme/start");
  await button(page, "Create credential").click();
  await page.getByRole("radio", { name: "curl" }).click();
  const sample = await page.locator("pre", { hasText: "Hello from curl" }).innerText();
  expect(sample).toContain(`${PROXY_URL}/v1/messages`);
  await shell(sample.replace("curl ", "curl --fail-with-body "));
  await expect(page.getByRole("listitem", { name: "Exchange messages (done)" })).toContainText("Hello from curl");

  await page.goto("/console/tenants/acme/workbench");
  await button(page, "Connect").click();
  await page.getByRole("textbox", { name: "Topic filter" }).fill("up/#");
  await button(page, "Subscribe").click();
  await expect(page.getByRole("listbox")).toContainText("Hello from curl");

  await test.step("every route for messages reaches the node, which learns the caller's own address", async () => {
    const { paths } = JSON.parse(readFileSync("../../openapi/tessera.messages.v1.json", "utf8"));
    const stranger =
      "curl --interface 127.0.0.9 --header 'X-Forwarded-For: 192.0.2.7' --user acme.sensor-1:wrong --json {}";
    for (const path of Object.keys(paths))
      expect(JSON.parse(await shell(`${stranger} ${PROXY_URL}${path}`)), path).toMatchObject({ status: 401 });
    await expect
      .poll(async () => (await page.request.get("/v1/tenants/acme/connect-attempts")).text())
      .toContain("127.0.0.9");
  });

  await test.step("names in paths stay encoded, and internal routes stay closed", async () => {
    await expect(await post("/v1/tenants/acme/credentials", { username: "a/b" })).toBeOK();
    await expect(await page.request.get("/v1/tenants/acme/credentials/a%2Fb")).toBeOK();
    expect((await post("/internal/v1/check-in", {})).status()).toBe(404);
  });
  expect(faults).toEqual([]);
});
