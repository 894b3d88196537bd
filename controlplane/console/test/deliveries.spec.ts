import { APPLIED, button, dialog } from "./support/access";
import { expectAccessible } from "./support/checks";
import { expect, test } from "./support/fixtures";
import { serve } from "./support/provider";
import { rowsOf } from "./support/tables";

const MARKUP = "<img src=x onerror=alert(1)>";
const TOKEN = "token-of-the-receiver";

test("a failed delivery shows its request, response and duration, and no secret", async ({
  page,
  customer,
  platform,
  signInAs,
}) => {
  const service = await serve((request, response) => {
    response.writeHead(401).end(`${MARKUP} ${request.headers.authorization} has expired\0${" padding".repeat(5_000)}`);
  });
  try {
    const webhook = { url: service.url, headers: { Authorization: `Bearer ${TOKEN}` } };
    await platform.putEventWebhook(customer.tenant, "backend", webhook, APPLIED);
    await page.goto(customer.path("webhooks"));
    await page.getByRole("link", { name: "backend" }).click();
    await page.getByText("Sample event", { exact: true }).click();
    await expect(dialog(page, "Webhook backend")).toContainText('"type": "tessera.client.connected.v1"');

    await button(page, "Send test event").click();
    const tested = dialog(page, "Test delivery");
    for (const part of [
      "401 Failed",
      /\d ms/,
      `${MARKUP} [redacted] has expired`,
      "Truncated",
      "authorization: [redacted]",
      '"type": "tessera.webhook.test.v1"',
    ])
      await expect(tested).toContainText(part);
    await expect(tested).not.toContainText(TOKEN);
    await expectAccessible(page);
  } finally {
    service.close();
  }

  await signInAs("viewer", customer.organization);
  await page.reload();
  await button(rowsOf(page, "Recent deliveries").first(), "View").click();
  await expect(dialog(page, "Delivery")).toContainText("tessera.webhook.test.v1");
  await expect(dialog(page, "Delivery")).not.toContainText("has expired");
});
