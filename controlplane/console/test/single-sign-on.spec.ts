import { expectAccessible } from "./support/checks";
import { expect, PASSWORD, test, uniqueName } from "./support/fixtures";
import { clickAndConfirm } from "./support/people";
import { startProvider } from "./support/provider";

test("an owner requires single sign-on, and a password then leads to it", async ({
  page,
  customer,
  platform,
  ready,
  baseURL,
}) => {
  const { organization, email } = customer;
  const provider = await startProvider(email, baseURL);
  try {
    await platform.putIdentityProvider(uniqueName("sso"), {
      issuer: provider.url,
      organization,
      client_id: "tessera",
      client_secret: "a secret",
    });
    await page.goto(`/console/organizations/${organization}/settings`);
    await page.getByRole("button", { name: "Test sign-in" }).click();
    await page.getByRole("link", { name: "Allow" }).click();
    await clickAndConfirm(page, "Require single sign-on");
    await expect(page.getByText("All members", { exact: true })).toBeVisible();
    await expectAccessible(page);

    await page.request.post("/v1/login", { headers: { origin: ready.api_url }, data: { email, password: PASSWORD } });
    for (const path of ["/console/", customer.path("credentials")]) {
      await page.goto(path);
      await expect(page.getByText("requires single sign-on")).toBeVisible();
      await expectAccessible(page);
    }
    await page.getByRole("button", { name: "Continue with single sign-on" }).click();
    await page.getByRole("link", { name: "Allow" }).click();
    await expect(page.getByRole("heading", { name: "Credentials", level: 1 })).toBeVisible();
  } finally {
    provider.close();
  }
});

test("a user authorizes the command line, once", async ({ page, customer, request, ready }) => {
  const headers = { origin: ready.api_url };
  const { token, user_code, verification_url } = await (await request.post("/v1/login/browser", { headers })).json();
  await page.goto(verification_url.replace(ready.api_url, ""));
  await expect(page.getByText(user_code)).toBeVisible();
  await expectAccessible(page);
  await page.getByRole("button", { name: "Authorize" }).click();
  await expect(page.getByText("return to your terminal")).toBeVisible();
  const finished = await request.post("/v1/login/browser/finish", { headers, data: { token } });
  expect((await finished.json()).email).toBe(customer.email);
  await page.reload();
  await expect(page.getByRole("alert")).toContainText("This code is invalid or has expired");
  await expectAccessible(page);
});
