import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { expect, PASSWORD, test, uniqueName } from "./support/fixtures";
import { mailedLink } from "./support/mail";
import { serve, startProvider } from "./support/provider";

const CLIENT = { client_id: "tessera", client_secret: "a secret of the test" };

async function signIn(page: Page, email: string, password: string) {
  await page.getByLabel("Email address").fill(email);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

/** A page that stays open would notice it, and go to the sign-in page while the test goes elsewhere. */
async function forgetSession(page: Page) {
  await page.goto("about:blank");
  await page.context().clearCookies();
}

async function signedInAddress(page: Page) {
  return (await (await page.request.get("/v1/me")).json()).email;
}

/** A link without its origin, so that it opens the console that is tested. */
function inConsole(url: string) {
  const { pathname, hash } = new URL(url);
  return pathname + hash;
}

test("a password leads back to the page that was asked for, and can be reset", async ({ page, customer }) => {
  await forgetSession(page);
  await page.goto(customer.path("start?code=go"));
  await signIn(page, customer.email, "not the password");
  await expect(page.getByRole("alert")).toContainText("Incorrect email or password");
  await expectAccessible(page);
  await signIn(page, customer.email, PASSWORD);
  await expect(page).toHaveURL(customer.path("start?code=go"));

  await forgetSession(page);
  await page.goto("/console/login");
  await page.getByRole("link", { name: "Forgot password?" }).click();
  await expect(page.getByRole("heading", { name: "Reset your password" })).toBeVisible();
  await page.getByLabel("Email address").fill(customer.email);
  await page.getByRole("button", { name: "Email me a link" }).click();
  await expect(page.getByRole("heading", { name: "Check your email" })).toBeVisible();

  await page.goto(await mailedLink(customer.email));
  await page.getByLabel("New password").fill("short");
  await expect(page).toHaveURL("/console/link");
  await page.keyboard.press("Enter");
  await expect(page.getByLabel("New password")).toHaveAttribute("aria-invalid", "true");
  await page.getByLabel("New password").fill("another phrase of the tests");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(new RegExp(`/tenants/${customer.tenant}`));

  await forgetSession(page);
  await page.goto(`/console/login?next=${encodeURIComponent("/../v1/me")}`);
  await signIn(page, customer.email, "another phrase of the tests");
  await expect(page).toHaveURL(new RegExp(`/console/tenants/${customer.tenant}`));
});

test("a sign-in link signs in once", async ({ page, customer, platform }) => {
  await forgetSession(page);
  const link = inConsole((await platform.createSignInLink(customer.email)).data.url);
  const uses: string[] = [];
  page.on("request", (request) => request.url().endsWith("/v1/login/link") && uses.push(request.method()));
  await page.goto(link);
  await expect(page).toHaveURL(new RegExp(`/tenants/${customer.tenant}`));
  expect(uses).toEqual(["POST"]);
  expect(await signedInAddress(page)).toBe(customer.email);

  await forgetSession(page);
  await page.goto(link);
  await expect(page.getByRole("heading", { name: "This link no longer works" })).toBeVisible();
  await expect(page.getByText("tessera console")).toBeVisible();
  await expect(page).toHaveURL("/console/link");
  await expectAccessible(page);
});

test("an invitation asks an account for its password, unless it is signed in", async ({ page, customer, platform }) => {
  const invite = async () => {
    const organization = uniqueName("globex");
    await platform.createOrganization({ slug: organization, name: organization });
    const invitation = { email: customer.email, role: "viewer", show_link: true } as const;
    const { data } = await platform.createInvitation(organization, invitation);
    await page.goto(inConsole(data.link?.url ?? ""));
    await expect(page.getByRole("heading", { name: `Join ${organization}` })).toBeVisible();
    return `/console/organizations/${organization}`;
  };
  const first = await invite();
  await expect(page.getByRole("textbox")).toHaveCount(0);
  await page.getByRole("button", { name: "Accept invitation" }).click();
  await expect(page).toHaveURL(first);

  await forgetSession(page);
  const second = await invite();
  await page.getByLabel("Password").fill(PASSWORD);
  await page.getByRole("button", { name: "Accept invitation" }).click();
  await expect(page).toHaveURL(second);
  expect((await (await page.request.get("/v1/me")).json()).memberships).toHaveLength(3);
});

test("an API key stays in the page's memory", async ({ page, customer, platform }) => {
  await forgetSession(page);
  const { secret } = (await platform.createApiKey(customer.tenant, { name: "console", role: "tenant-admin" })).data;
  await page.goto(customer.path("start"));
  await page.getByRole("link", { name: "an API key" }).click();
  await page.getByLabel("API key").fill("tsk_wrong");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toBeVisible();
  await page.getByLabel("API key").fill(secret);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: "Get started" })).toBeVisible();
  await expect(page).toHaveURL(customer.path("start"));
  expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage]))).not.toContain(secret);
  expect(await page.context().cookies()).toEqual([]);

  await page.reload();
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("the page says what works without a public URL, and under another one", async ({ page }) => {
  const options = { providers: [], sign_up: false, mail: false, public_url: null as string | null };
  await page.route("**/v1/login/options", (route) => route.fulfill({ json: options }));
  await page.goto("/console/login");
  await expect(page.getByRole("heading", { name: "Sign in with an API key" })).toBeVisible();
  await expect(page.getByRole("link")).toHaveCount(0);

  options.public_url = "https://cloud.example.com";
  await page.goto("/console/login?next=%2Fplatform");
  await expect(page.getByRole("link", { name: options.public_url })).toHaveAttribute(
    "href",
    "https://cloud.example.com/console/login?next=%2Fplatform",
  );
});

test("a customer's own provider signs a newcomer in", async ({ page, customer, platform, baseURL }) => {
  await forgetSession(page);
  const [name, email] = [uniqueName("sso"), `${uniqueName("grace")}@example.com`];
  const provider = await startProvider(email, baseURL);
  try {
    await platform.putIdentityProvider(name, { issuer: provider.url, organization: customer.organization, ...CLIENT });
    await page.goto(`/console/login?provider=${name}&next=/tenants/${customer.tenant}/start`);
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByRole("link", { name: "Cancel" }).click();
    await expect(page.getByRole("alert")).toContainText("you cancelled");

    await page.getByRole("link", { name: "Go back" }).click();
    await page.getByRole("link", { name: "single sign-on" }).click();
    await page.getByLabel("Provider name").fill(name);
    await page.keyboard.press("Enter");
    await page.getByRole("link", { name: "Allow" }).click();
    await expect(page).toHaveURL(customer.path("start"));
    await expect(page.getByText("Permission required")).toBeVisible();
    expect((await platform.getMember(customer.organization, email)).data.role).toBe("viewer");
  } finally {
    provider.close();
  }
});

test("a provider that was added to an account signs it in", async ({ page, customer, platform, ready, baseURL }) => {
  const name = uniqueName("sso");
  const provider = await startProvider(customer.email, baseURL);
  await platform.putIdentityProvider(name, { issuer: provider.url, ...CLIENT });
  try {
    const headers = { origin: ready.api_url };
    const begun = await page.request.post("/v1/login/oidc", { headers, data: { provider: name } });
    await page.goto((await begun.json()).authorization_url);
    await page.getByRole("link", { name: "Allow" }).click();
    await expect(page).toHaveURL("/console/account");

    await page.getByRole("complementary").getByRole("button", { name: "Sign out" }).click();
    await expect(page).toHaveURL("/console/login");
    await page.getByRole("button", { name: `Continue with ${name}` }).click();
    await page.getByRole("link", { name: "Allow" }).click();
    await expect(page).toHaveURL(new RegExp(`/tenants/${customer.tenant}`));
    expect(await signedInAddress(page)).toBe(customer.email);
  } finally {
    provider.close();
    await platform.deleteIdentityProvider(name);
  }
});

test("a write from a page of another origin is refused", async ({ page, customer, platform, ready }) => {
  await customer.addCredential("pump");
  const secrets = async () => (await platform.getCredential(customer.tenant, "pump")).data.secrets;
  // Another port is the same site, so the browser sends the cookie. A rotation needs no body that could be refused.
  const rotation = `${ready.api_url}/v1/tenants/${customer.tenant}/credentials/pump/rotate`;
  const other = await serve((_request, response) =>
    response.setHeader("content-type", "text/html").end(`<form method="post" action="${rotation}"><button>Send`),
  );
  try {
    await page.goto(other.url);
    const [response] = await Promise.all([page.waitForResponse(rotation), page.getByRole("button").click()]);
    expect(await response.request().headerValue("cookie")).toContain("tessera=");
    expect(response.status()).toBe(403);
    await expect(page.getByText("cross_origin")).toBeVisible();
    expect(await secrets()).toHaveLength(1);
  } finally {
    other.close();
  }
  await expect(await page.request.post(rotation, { headers: { origin: ready.api_url } })).toBeOK();
  expect(await secrets()).toHaveLength(2);
});
