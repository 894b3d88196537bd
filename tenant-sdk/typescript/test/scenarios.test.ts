// Runs the scenarios that all SDKs share. Their server judges the requests and the outcome.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { test } from "node:test";
import * as sdk from "../src/index.js";

interface Scenario {
  name: string;
  urls: [string, ...string[]];
  attempts: number | null;
  call: string;
  arguments: Arguments;
  report_url: string;
}

/** Each call has some of these. The type of its body is that of the method which takes it. */
interface Arguments {
  tenant: string;
  credential: string;
  client_id: string;
  body: never;
  count: number;
  secret: string;
  topic: string;
  headers: Record<string, string>;
  status?: sdk.TenantStatus;
  wait?: "applied";
  if_match?: string;
  if_none_match?: string;
  idempotency_key?: string;
}

test("the scenarios pass", async (t) => {
  const server = spawn("python3", ["../scenarios/server.py"], { stdio: ["pipe", "pipe", "inherit"] });
  try {
    const [line] = await once(createInterface({ input: server.stdout }), "line");
    const scenarios: Scenario[] = JSON.parse(line);
    assert.ok(scenarios.length > 0);
    for (const scenario of scenarios) {
      await t.test(scenario.name, async () => {
        const outcome = await run(scenario).catch((error) => ({ error: describe(error) }));
        const verdict = await fetch(scenario.report_url, { method: "POST", body: JSON.stringify(outcome) });
        assert.equal(verdict.status, 204, await verdict.text());
      });
    }
  } finally {
    server.stdin.end();
  }
});

async function run({ urls, attempts, call, arguments: given }: Scenario): Promise<object> {
  const retry = { firstPauseMs: 1, ...(attempts !== null && { attempts }) };
  const api = new sdk.Tessera({ url: urls[0], apiKey: "tsk_test", retry });
  const login = { username: "acme.backend", password: "secret" };
  const nodes = new sdk.MessageClient({ endpoints: urls, login, retry });
  const { tenant, body, client_id: clientId, idempotency_key: idempotencyKey } = given;
  switch (call) {
    case "get_tenant":
      return single(api.getTenant(tenant));
    case "ensure_tenant":
      return single(api.ensureTenant(tenant, body, { ifNoneMatch: given.if_none_match }));
    case "patch_tenant":
      return single(api.patchTenant(tenant, body, { ifMatch: given.if_match }));
    case "create_credential":
      return single(api.createCredential(tenant, body, { wait: given.wait, idempotencyKey }));
    case "delete_credential":
      return single(api.deleteCredential(tenant, given.credential));
    case "get_client":
      return single(api.getClient(tenant, clientId));
    case "get_client_by_query":
      return single(api.getClientByQuery(tenant, clientId));
    case "list_tenants":
      return { items: await api.listTenants({ status: given.status }).toArray() };
    case "stream_events":
      return { items: await take(await api.streamEvents(tenant, { clientId }), given.count) };
    case "publish":
      return single(nodes.publish(body, { idempotencyKey }));
    case "publish_batch":
      return single(nodes.publishBatch((body as sdk.MessageBatch).messages, { idempotencyKey }));
    case "merge_retained":
      return single(nodes.mergeRetained(given.topic, body));
    case "request":
      return single(nodes.request(body));
    case "verify_integration":
      return { items: sdk.verifyIntegrationRequest(given.secret, given.headers, body) };
    case "verify_webhook":
      return { items: sdk.verifyEventWebhook(given.secret, given.headers, body) };
    default:
      throw new Error(`unknown call: ${call}`);
  }
}

async function single(result: Promise<{ data: unknown; etag?: string }>): Promise<object> {
  const { data, etag } = await result;
  return { value: data, etag };
}

async function take<T>(source: AsyncIterable<T>, count: number): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) {
    if (items.push(item) === count) break;
  }
  return items;
}

function describe(error: unknown): object {
  if (error instanceof sdk.ApiError) {
    return {
      kind: "api",
      status: error.status,
      code: error.code,
      request_id: error.requestId,
      errors: error.errors,
      current_etag: error.currentEtag,
      retry_after_seconds: error.retryAfterSeconds,
    };
  }
  if (error instanceof sdk.UnexpectedResponseError) return { kind: "unexpected_response", status: error.status };
  if (error instanceof sdk.TransportError) return { kind: "transport" };
  if (error instanceof sdk.InvalidArgumentError) return { kind: "invalid_argument" };
  if (error instanceof sdk.InvalidSignatureError) return { kind: "invalid_signature" };
  throw error;
}
