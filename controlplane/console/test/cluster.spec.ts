import type { Page } from "@playwright/test";
import { expectAccessible } from "./support/checks";
import { healthyCluster } from "./support/cluster";
import { expect, test } from "./support/fixtures";
import { clickAndConfirm } from "./support/people";
import { rowsOf } from "./support/tables";

/** Answers the reads from `answers`, and returns the list of the writes, which never reach the shared cluster. */
async function mockPlatform(page: Page, answers: Record<string, object | undefined>) {
  const writes: string[] = [];
  await page.route("**/v1/platform/**", (route) => {
    const request = route.request();
    const path = new URL(request.url()).pathname.replace("/v1/platform/", "");
    const json = answers[path];
    if (request.method() !== "GET") {
      writes.push(`${request.method()} ${path} ${request.postData() ?? ""}`.trim());
      return route.fulfill(json ? { json, headers: { etag: '"r1"' } } : { status: 204 });
    }
    if (json) return route.fulfill({ json });
    const problem = { type: "", title: "", status: 500, code: "internal", detail: "no node has answered" };
    return route.fulfill({ status: 500, contentType: "application/problem+json", json: problem });
  });
  return writes;
}

function answersOf({
  nodes,
  cluster,
  revision,
}: ReturnType<typeof healthyCluster>): Record<string, object | undefined> {
  const none = { data: [] };
  return {
    cluster,
    nodes: { data: nodes },
    "config-revisions": { revision },
    "near-limits": none,
    "unknown-tenants": none,
    usage: none,
  };
}

const findings = (page: Page) => page.getByRole("list", { name: "Needs attention" }).getByRole("listitem");

test("the cluster shows its three nodes and where a tenant is, and a viewer can give no orders", async ({
  page,
  signInAs,
  ready,
}) => {
  await signInAs("platform-viewer");
  await page.goto("/console/platform/cluster");
  await expect(rowsOf(page, "Nodes")).toContainText(["Running", "Running", "Running"]);
  const resources = /% [\d.]+ of \d+ cores?.*% .*iB of .*iB.*% .* free/;
  await expect(rowsOf(page, "Nodes")).toContainText([resources, resources, resources]);
  await expect(rowsOf(page, "Ranges").first()).toBeHidden();
  await page.getByText("All ranges").click();
  await expect(rowsOf(page, "Ranges").first()).toBeVisible();
  const search = page.getByRole("searchbox", { name: "Tenant name or ID" });
  await search.fill("nobody");
  await expect(page.getByText("Tenant not found.")).toBeVisible();
  await search.fill(ready.tenant);
  await expect(rowsOf(page, "Nodes of the tenant")).toContainText(["Serves", "Serves", "Serves"]);
  await expectAccessible(page);
  await rowsOf(page, "Nodes").first().getByRole("link").click();
  await expect(page.getByRole("button", { name: "Drain node" })).toBeDisabled();
});

test("a dead node needs attention, also while the cluster does not answer, and can be removed", async ({
  page,
  signInAs,
}) => {
  await signInAs("platform-admin");
  const state = healthyCluster();
  const answers = answersOf(state);
  const writes = await mockPlatform(page, answers);
  await page.goto("/console/platform");
  await expect(page.getByText("All nodes are healthy")).toBeVisible();

  state.nodes[2].live = false;
  state.members[2].is_reachable = false;
  answers.cluster = undefined;
  await page.reload();
  await expect(findings(page)).toContainText(["Node 3 is down", "Cluster status could not be loaded"]);
  await expect(page.getByText("All nodes are healthy")).toBeHidden();
  await expectAccessible(page);

  answers.cluster = state.cluster;
  await page.getByRole("link", { name: "Open node" }).click();
  await clickAndConfirm(page, "Remove", "10.0.0.3:7882");
  expect(writes).toEqual(['PUT cluster/members/3/state {"state":"removed"}']);
});

test("ranges at risk need attention, and a node that is old or down shows no figures", async ({ page, signInAs }) => {
  await signInAs("platform-viewer");
  const state = healthyCluster();
  state.cluster.ranges_at_risk = 1;
  const resources = { disk_bytes: { used: 9 * 2 ** 30, total: 10 * 2 ** 30 } };
  state.nodes[0].resources = resources;
  Object.assign(state.nodes[2], { resources, live: false });
  state.members[2].is_reachable = false;
  await mockPlatform(page, answersOf(state));
  await page.goto("/console/platform/cluster");
  await expect(rowsOf(page, "Nodes")).toContainText([/90% 1\sGiB free/, /(Not reported){3}/, /(Not reported){3}/]);
  await expect(findings(page).filter({ hasText: "1 range at risk" })).toBeVisible();
  await expect(page.getByText("Healthy", { exact: true })).toBeHidden();
});

test("each order reaches the node or the range that it was given for", async ({ page, signInAs }) => {
  await signInAs("platform-admin");
  const state = healthyCluster();
  state.cluster.level = 3;
  state.nodes[1].problem = "the database has no tenant (`tessera platform allow-empty`)";
  const writes = await mockPlatform(page, { ...answersOf(state), "config-revisions/allow-empty": {} });
  await page.goto("/console/platform/cluster?node=2");
  await clickAndConfirm(page, "Allow empty database");
  await clickAndConfirm(page, "Drain node", "10.0.0.2:7882");
  state.members[1].state = "leaving";
  await page.reload();
  await page.getByRole("button", { name: "Cancel drain" }).click();
  await expect.poll(() => writes.length).toBe(3);
  await page.keyboard.press("Escape");

  await page.getByText("All ranges").click();
  await page.getByRole("link", { name: state.range.id }).click();
  await page.getByRole("radio", { name: "10.0.0.3:7882" }).check();
  await page.getByRole("button", { name: "Transfer leadership" }).click();
  await clickAndConfirm(page, "Raise to level 4");
  await clickAndConfirm(page, "Rotate key");
  expect(writes).toEqual([
    "POST config-revisions/allow-empty",
    'PUT cluster/members/2/state {"state":"leaving"}',
    'PUT cluster/members/2/state {"state":"active"}',
    `PUT cluster/ranges/${state.range.id}/leader {"node":"3"}`,
    'PUT cluster/level {"level":4}',
    "DELETE cluster/key",
  ]);
});

test("unknown tenants are deleted and adopted", async ({ page, signInAs, ready }) => {
  await signInAs("platform-admin");
  const nodes = [{ node: "1", sessions: 12, queued_messages: 340, retained_messages: 5, reported_at: "" }];
  const writes = await mockPlatform(page, {
    "unknown-tenants": { data: ["ten_a", "ten_b"].map((id) => ({ id, nodes })) },
    "unknown-tenants/ten_b/adopt": { slug: ready.tenant },
  });
  await page.goto("/console/platform/unknown-tenants?tenant=ten_a");
  await clickAndConfirm(page, "Delete data", "ten_a");
  await page.getByRole("link", { name: "ten_b" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("found");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(`/console/tenants/${ready.tenant}/credentials`);
  expect(writes).toEqual([
    "DELETE unknown-tenants/ten_a",
    'POST unknown-tenants/ten_b/adopt {"slug":"found","plan":"free"}',
  ]);
});
