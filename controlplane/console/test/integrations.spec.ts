import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { rootCertificates } from "node:tls";
import type { Page } from "@playwright/test";
import { verifyIntegrationRequest } from "tessera-sdk";
import { expectAccessible } from "./support/checks";
import { test as base, type Customer, expect, PASSWORD } from "./support/fixtures";
import { type Postgres, startPostgres } from "./support/postgres";

/** A web service that responds with `status`, and keeps the requests that it accepts. */
interface Service {
  host: string;
  status: number;
  accepted: { headers: IncomingHttpHeaders; body: string }[];
}

const test = base.extend<{ postgres: Postgres; service: Service }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  postgres: async ({}, use) => {
    const postgres = await startPostgres(PASSWORD);
    await use(postgres);
    await postgres.stop();
  },
  // biome-ignore lint/correctness/noEmptyPattern: as above
  service: async ({}, use) => {
    const service: Service = { host: "", status: 204, accepted: [] };
    const server = createServer(async (request, response) => {
      const body = await text(request);
      if (service.status < 300) service.accepted.push({ headers: request.headers, body });
      // A service that refused an empty batch too would count as broken, and cause no dead letter.
      const status = service.status === 422 && JSON.parse(body).messages.length === 0 ? 204 : service.status;
      response.writeHead(status, { connection: "close" }).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    service.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    await use(service);
    server.close();
  },
});

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last().click();
const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).last().click();
const fact = (page: Page, name: string) => page.locator(`dt:text-is("${name}") + dd`);

async function fill(page: Page, fields: Record<string, string>) {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(new RegExp(`^${label}`)).fill(value);
}

async function begin(page: Page, customer: Customer, target: string, name: string) {
  await page.goto(customer.path("integrations"));
  await follow(page, "New integration");
  await page.getByRole("radio", { name: new RegExp(`^${target}`) }).check();
  await fill(page, { Name: name, "Topic filters": "sensors/#" });
}

async function copy(page: Page, what: string): Promise<string> {
  await page.getByRole("button", { name: new RegExp(`^Copy .*${what}`) }).click();
  return page.evaluate(() => navigator.clipboard.readText());
}

test("a customer creates a PostgreSQL integration, and finds a device's message in the table", async ({
  page,
  customer,
  connect,
  postgres,
}) => {
  await begin(page, customer, "PostgreSQL", "history");
  await fill(page, { Host: "127.0.0.1", Port: "54,32", Database: "postgres", Username: "writer", Password: PASSWORD });
  await page.getByLabel("Use TLS").uncheck();
  await press(page, "Save and test");
  await expect(page.getByLabel(/^Port/)).toHaveAccessibleDescription(/1 to 65535/);
  await expectAccessible(page);
  await fill(page, { Port: `${postgres.port}` });
  await press(page, "Save and test");
  await expect(page.getByRole("alert")).toContainText(/Test failed.*mqtt_messages/);
  await expectAccessible(page);
  postgres.sql(await copy(page, "SQL"));
  const query = await copy(page, "query");
  await press(page, "Test again");
  await expect(page.getByText("Test passed")).toBeVisible();
  await follow(page, "View status");
  await expect(fact(page, "State")).toContainText("Active");

  const device = await connect(await customer.addCredential("sensor"), "sensor-1");
  await device.publishAsync("sensors/1", '{"temperature": 21.5}', { qos: 1 });
  await expect.poll(() => postgres.sql(query)).toContain("|sensors/1|21.5");
  expect(postgres.sql("select client_id, username from mqtt_messages")).toBe("sensor-1|sensor");
  await expect(page.getByText("1 delivered in total")).toBeVisible();

  // A change keeps the password, and a pause in between is no conflict.
  await follow(page, "Settings");
  await fill(page, { "Topic filters": "sensors/#\nmeters/#" });
  await press(page, "Pause delivery");
  await expect(page.getByRole("button", { name: "Resume delivery" })).toBeVisible();
  await press(page, "Save and test");
  await expect(page.getByText("Test passed")).toBeVisible();
  await expectAccessible(page);
  await follow(page, "Status");
  await expect(fact(page, "State")).toContainText("Paused");
  await press(page, "Resume delivery");
  await expect(fact(page, "State")).toContainText("Active");

  await follow(page, "Settings");
  await press(page, "Delete integration");
  await page.getByLabel("to confirm").fill("history");
  await press(page, "Delete integration");
  await expect(page.getByText("No integrations")).toBeVisible();
});

test("a failing target is shown, and a refused message is resent", async ({ page, customer, connect, service }) => {
  await begin(page, customer, "HTTP", "backend");
  await fill(page, { URL: `http://${service.host}/in`, Headers: "X-Key: 7" });
  await press(page, "Save and test");
  await expect(page.getByText("Test passed")).toBeVisible();
  await expectAccessible(page);
  const secret = await copy(page, "signing secret");
  await follow(page, "View status");
  await expect(fact(page, "State")).toContainText("Active");

  service.status = 503;
  const device = await connect(await customer.addCredential("sensor"), "sensor-1");
  await device.publishAsync("sensors/<b>", "<img src=x>", { qos: 1 });
  await expect(fact(page, "Last error")).toContainText("503");
  await follow(page, "Overview");
  await expect(page.getByRole("region", { name: "Needs attention" })).toContainText("backend is not delivering");
  await follow(page, "View integration");
  await expect(fact(page, "Backlog")).toHaveText("1");
  await expectAccessible(page);

  service.status = 422;
  await follow(page, "View dead letters");
  await expect(page.getByRole("table", { name: "Dead letters" })).toContainText(/sensors\/<b>.*422.*<img src=x>/);
  await expectAccessible(page);
  service.status = 204;
  await press(page, "Resend all");
  await expect(page.getByText("No dead letters")).toBeVisible();
  const messages = service.accepted.flatMap(({ headers, body }) => verifyIntegrationRequest(secret, headers, body));
  expect(messages).toMatchObject([{ topic: "sensors/<b>", payload: "<img src=x>" }]);
  expect(service.accepted.at(-1)?.headers["x-key"]).toBe("7");

  // What can no longer be read is no longer shown.
  await follow(page, "Status");
  await expect(fact(page, "State")).toContainText("Active");
  await page.route("**/integrations/backend/status", (route) => route.abort());
  await expect(page.getByRole("button", { name: "Try again" })).toBeVisible();
  await expect(page.getByRole("main")).not.toContainText("Active");
});

test("the forms for Kafka and a bridge save their settings, and a viewer finds them", async ({
  page,
  customer,
  platform,
  ready,
  service,
  signInAs,
}) => {
  await begin(page, customer, "Kafka", "stream");
  await page.getByLabel("Authentication").selectOption("SASL/SCRAM-SHA-512");
  await fill(page, { Bootstrap: "127.0.0.1", "Kafka topic": "readings", Username: "writer", Password: PASSWORD });
  await press(page, "Save and test");
  await expect(page.getByLabel("Bootstrap")).toHaveAttribute("aria-invalid", "true");
  await expectAccessible(page);
  const [certificate = ""] = rootCertificates;
  const bundle = `${certificate}\n`.repeat(170_000 / certificate.length);
  const key = String(generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }));
  await fill(page, { Bootstrap: service.host });
  // It is pasted, because `fill` takes most of a minute for so many lines.
  await page.evaluate((text) => navigator.clipboard.writeText(text), bundle);
  await page.getByRole("textbox", { name: /^CA certificate/ }).press("ControlOrMeta+v");
  await page.getByLabel("Verify only the CA").check();
  await page.getByRole("textbox", { name: /^Client certificate/ }).fill(certificate);
  await page.getByRole("textbox", { name: /^Private key/ }).fill(key);
  await press(page, "Save and test");
  await expect(page.getByText("Test failed")).toBeVisible();
  expect((await platform.getIntegration(customer.tenant, "stream")).data).toMatchObject({
    target: {
      kafka: {
        brokers: [service.host],
        topic: "readings",
        sasl_mechanism: "scram_sha_512",
        tls: true,
        ca_certificate: bundle,
        verify_ca_only: true,
        client_certificate: certificate,
      },
    },
    stored_secrets: ["password", "client_key"],
  });

  await platform.createCredential(customer.tenant, { username: "bridge", password: PASSWORD }, { wait: "applied" });
  await begin(page, customer, "MQTT bridge", "from-old");
  await page.getByRole("radio", { name: "Inbound" }).check();
  const url = `mqtt://127.0.0.1:${ready.mqtt_ports[0]}`;
  await fill(page, { "Broker URL": url, Username: `${customer.tenant}.bridge`, Password: PASSWORD });
  await expectAccessible(page);
  await press(page, "Save and test");
  await expect(page.getByText("Test passed")).toBeVisible();

  await signInAs("viewer", customer.organization);
  await page.goto(customer.path("integrations"));
  await expect(page.getByRole("row", { name: "from-old" })).toContainText("MQTT bridge (in)");
  await expectAccessible(page);
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill("from-o");
  await page.getByRole("option", { name: /from-old.*integration/ }).click();
  await expect(page.getByText("Kept by the other broker")).toBeVisible();
  await expect(fact(page, "Retained copied")).toHaveText("0 messages");
  await expect(fact(page, "Loops stopped")).toContainText("0 messages");
  await expect(page.getByRole("button", { name: "Pause delivery" })).toBeDisabled();
});
