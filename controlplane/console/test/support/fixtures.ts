import { randomBytes } from "node:crypto";
import { type BrowserContext, test as base, expect, request } from "@playwright/test";
import mqtt, { type IClientOptions, type MqttClient } from "mqtt";
import { type Login, type MemberRole, mqttOptions, Tessera } from "tessera-sdk";
import { watchForFaults } from "./checks";
import { type Ready, readReadyFile } from "./installation";

export { expect };

export const PASSWORD = "a phrase that only tests use";

/** A name that no other test has. Tests share one installation, and may run in any order. */
export function uniqueName(prefix: string) {
  return `${prefix}-${randomBytes(4).toString("hex")}`;
}

/** An organization with one empty tenant on the plan `pro`. Its owner is signed in. */
export interface Customer {
  organization: string;
  tenant: string;
  email: string;
  /** The path of a page of the tenant, such as `path("clients")`. */
  path: (page?: string) => string;
  /** Creates a credential that may do everything. */
  addCredential: (username: string) => Promise<Login>;
}

interface Fixtures {
  customer: Customer;
  /** Signs a new user in, who is invited with this role to the organization, or else to the platform. Returns the address. */
  signInAs: (role: MemberRole | "platform-admin" | "platform-viewer", organization?: string) => Promise<string>;
  /** Connects a device over TCP. It does not reconnect, and is closed when the test ends. */
  connect: (login: Login, clientId: string, options?: IClientOptions) => Promise<MqttClient>;
}

export const test = base.extend<Fixtures, { ready: Ready; platform: Tessera }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads from this pattern which fixtures are needed
  ready: [({}, use) => use(readReadyFile()), { scope: "worker" }],
  /** The API, with the key of the platform. */
  platform: [
    ({ ready }, use) => use(new Tessera({ url: ready.api_url, apiKey: ready.platform_api_key })),
    { scope: "worker" },
  ],
  baseURL: ({ ready }, use) => use(process.env.TESSERA_TEST_CONSOLE_URL ?? ready.api_url),
  context: async ({ context }, use) => {
    const faults = watchForFaults(context);
    await use(context);
    expect(faults).toEqual([]);
  },
  signInAs: ({ platform, context, ready }, use) =>
    use(async (role, organization) => {
      const email = `${uniqueName(role)}@example.com`;
      const { data } =
        role === "platform-admin" || role === "platform-viewer"
          ? await platform.createPlatformInvitation({ email, role, show_link: true })
          : await platform.createInvitation(organization ?? "", { email, role, show_link: true });
      await acceptInvitation(context, ready, data.link?.token);
      return email;
    }),
  customer: async ({ platform, signInAs }, use) => {
    const organization = uniqueName("acme");
    const tenant = uniqueName("fleet");
    await platform.createOrganization({ slug: organization, name: "Acme Corporation" });
    await platform.createTenant({ slug: tenant, plan: "pro", organization }, { wait: "applied" });
    await use({
      organization,
      tenant,
      email: await signInAs("owner", organization),
      path: (page = "") => `/console/tenants/${tenant}/${page}`,
      addCredential: async (username) =>
        (await platform.createCredential(tenant, { username, everything: true }, { wait: "applied" })).data,
    });
  },
  connect: async ({ ready }, use) => {
    const clients: MqttClient[] = [];
    await use(async (login, clientId, options) => {
      const url = `mqtt://127.0.0.1:${ready.mqtt_ports[0]}`;
      const all = {
        ...mqttOptions(url, login, clientId),
        reconnectPeriod: 0,
        reconnectOnConnackError: false,
        ...options,
      };
      const client = await mqtt.connectAsync(url, all, false);
      client.on("error", () => {});
      clients.push(client);
      return client;
    });
    for (const client of clients) client.end(true);
  },
});

/** The browser's cookie is replaced in one step. An open page that found itself without one would go to the sign-in. */
async function acceptInvitation(context: BrowserContext, ready: Ready, token: string | undefined) {
  const visitor = await request.newContext();
  const response = await visitor.post(`${ready.api_url}/v1/login/link`, {
    headers: { origin: ready.api_url },
    data: { token, password: PASSWORD, name: "Ada Lovelace" },
  });
  await expect(response).toBeOK();
  await context.addCookies((await visitor.storageState()).cookies);
  await visitor.dispose();
}
