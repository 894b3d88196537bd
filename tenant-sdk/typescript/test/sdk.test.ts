// What the shared scenarios do not cover. A `fetch` of the test stands in for the server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { runInNewContext } from "node:vm";
import { Webhook } from "standardwebhooks";
import { FRAME_LENGTH_MAX } from "../src/frames.js";
import * as sdk from "../src/index.js";
import { DEFAULT_RETRY, pauseMs } from "../src/retry.js";

const URL = "http://127.0.0.1:7880";
const LOGIN = { username: "acme.pump-1", password: "tsd_hidden" };
const WEBHOOK_SECRET = `whsec_${btoa("the secret of this webhook")}`;

test("a client without a key sends its origin, and the headers of its user", async () => {
  const { fetch, requests } = server(() => json({}));
  await new sdk.Tessera({ url: `${URL}/api/v1/`, headers: { "X-Trace": "7" }, fetch }).signOut();
  const [request] = requests;
  assert.equal(request?.url, `${URL}/api/v1/logout`);
  assert.equal(request.headers.origin, URL);
  assert.equal(request.headers["x-trace"], "7");
  assert.equal(request.headers.authorization, undefined);
});

test("a query has times and truth values, and a single page has the server's size", async () => {
  const { api, requests } = server(() => json({ data: [], nodes_missing: 1 }));
  await api.getTenantUsage("acme", { from: new Date(0) }).toArray();
  const page = await api.listClients("acme", { online: false, prefix: "it's+" }).page();
  assert.equal(page.nodes_missing, 1);
  assert.deepEqual(
    requests.map(({ url }) => url.split("?")[1]),
    ["from=1970-01-01T00%3A00%3A00.000Z&limit=500", "online=false&prefix=it%27s%2B"],
  );
});

test("what cannot be sent as it is, is not sent", async () => {
  const { api, requests } = server(() => json({}));
  for (const call of [
    api.getClientByQuery("acme", "\ud800"),
    api.getTenant(undefined as never),
    api.putBan("acme", "old", { expires_at: new Date(Number.NaN) }),
    api.publishMessage("acme", { topic: "a", payload: Buffer.from("a"), payload_base64: "Yg==" }),
    api.publishMessage("acme", { topic: "a", payload_base64: Buffer.from("a") as never }),
    api.patchTenant("acme", {}, { ifMatch: "" }),
    api.createTenant({ slug: "acme", plan: "pro" }, { idempotencyKey: "a\r\nb: c" }),
    api.getTenantUsage("acme", { from: new Date(Number.NaN) }).page(),
  ]) {
    await assert.rejects(call, sdk.InvalidArgumentError);
  }
  assert.deepEqual(requests, []);
});

test("secrets can be read, but are not shown", async () => {
  const { api } = server(() => json({ mqtt_username: "acme.pump-1", secret: "tsd_hidden" }));
  const created = await api.createCredential("acme", { username: "pump-1" });
  const options = sdk.mqttOptions("mqtt://127.0.0.1", created.data);
  const nodes = new sdk.MessageClient({ endpoints: [URL], login: created.data });
  assert.equal(options.password, "tsd_hidden");
  assert.match(JSON.stringify(created.data), /tsd_hidden/);
  assert.doesNotMatch(inspect([api, created, options, nodes, api.listTenants()], { depth: null }), /_hidden|Basic/);
});

test("errors show no secret", async () => {
  const { api } = server(() => new Response('{"secret": "tsd_hidden', { headers: { etag: '"r1"' } }));
  for (const action of [
    async () => new sdk.Tessera({ url: URL, apiKey: "tsk_hidden\n" }),
    async () => new sdk.Tessera({ url: "https://ada:tsk_hidden@127.0.0.1" }),
    async () => sdk.verifyEventWebhook("whsec_!_hidden", {}, "[]"),
    () => api.createCredential("acme", { username: "pump-1" }),
  ]) {
    await assert.rejects(action, (error) => error instanceof sdk.TesseraError && !inspect(error).includes("_hidden"));
  }
});

test("a call ends at its timeout, or with the reason of its signal", async () => {
  const fetch: sdk.Fetch = () => new Promise(() => undefined);
  await assert.rejects(new sdk.Tessera({ url: URL, timeoutMs: 1, fetch }).whoami(), /TransportError: .*timed out/);

  const controller = new AbortController();
  const call = new sdk.Tessera({ url: URL, fetch }).whoami({ signal: controller.signal });
  controller.abort(new Error("enough"));
  await assert.rejects(call, /^Error: enough$/);
});

test("a call tries until its last second, but not after the nodes forget its key", async (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  t.mock.method(Math, "random", () => 1);
  // The timer of an attempt is cleared before its turn, so only pauses advance the time.
  t.mock.method(globalThis, "clearTimeout", clearImmediate);
  t.mock.method(globalThis, "setTimeout", (fire: () => void, ms: number) =>
    setImmediate(() => {
      now += ms;
      fire();
    }),
  );
  for (const [timeoutMs, isLost, end] of [
    [undefined, false, 29_000],
    [70_000, false, 69_000],
    [70_000, true, 49_000],
  ] as const) {
    now = 0;
    const fetch: sdk.Fetch = () => Promise.reject({ syscall: isLost && now === 0 ? "read" : "connect" });
    const nodes = new sdk.MessageClient({ endpoints: [URL], timeoutMs, fetch });
    await assert.rejects(nodes.publish({ topic: "a", qos: 2 }), { neverSent: !isLost });
    assert.equal(now, end);
  }
});

test("a failure to connect is recognized in the errors of another context, as under Jest", async () => {
  const refused = 'Object.assign(new Error("refused"), { syscall: "connect" })';
  for (const cause of [refused, `new AggregateError([${refused}])`]) {
    const fetch: sdk.Fetch = () => Promise.reject(runInNewContext(`new TypeError("failed", { cause: ${cause} })`));
    const api = new sdk.Tessera({ url: URL, retry: { attempts: 1 }, fetch });
    await assert.rejects(api.deleteTenant("acme"), { neverSent: true, message: /: refused$/ });
  }
});

test("times and bytes are taken, also those of another context", async () => {
  const [time, bytes]: [Date, Uint8Array] = runInNewContext("[new Date(0), Uint8Array.of(255, 0)]");
  const { api, fetch, requests } = server(() => json({ data: [] }));
  const message = { topic: "a", payload: bytes, correlation_data: Buffer.from("b") };
  await api.getTenantUsage("acme", { from: time }).page();
  await api.putBan("acme", "old", { expires_at: time });
  await api.publishMessage("acme", message);
  await new sdk.MessageClient({ endpoints: [URL], fetch }).publishBatch([message]);
  const sent = { topic: "a", payload_base64: "/wA=", correlation_data_base64: "Yg==" };
  assert.match(requests[0]?.url ?? "", /from=1970-01-01T/);
  assert.deepEqual(
    requests.map(({ body }) => body),
    [null, { expires_at: "1970-01-01T00:00:00.000Z" }, sent, { messages: [sent] }],
  );
  assert.throws(() => sdk.verifyEventWebhook(WEBHOOK_SECRET, {}, bytes), sdk.InvalidSignatureError);
});

test("pauses double up to their bound", () => {
  const pauses = [1, 2, 6, 7, 5000].map((failures) => pauseMs(DEFAULT_RETRY, failures, undefined, 0.5));
  assert.deepEqual(pauses, [50, 100, 1600, 2500, 2500]);
});

test("a download comes in parts, which may split a character", async () => {
  const bytes = new TextEncoder().encode("a,€\n");
  const { api } = server(() => new Response(parts([bytes.slice(0, 3), bytes.slice(3)], "ends")));
  assert.equal(await api.getTenantUsageCsv("acme").text(), "a,€\n");
});

test("a stream begins at the given position, and tells that of the last item", async () => {
  const { api, requests } = server(() => stream("id: c1\n\nid: c2\ndata: {}\n\nid: c3\ndata: {}\n\n", "waits"));
  const events = await api.streamEvents("acme", { lastEventId: "c0" });
  const positions = [events.lastEventId];
  for await (const _ of events) {
    positions.push(events.lastEventId);
    events.close();
  }
  assert.deepEqual(positions, ["c1", "c2"]);
  assert.equal(events.lastEventId, "c2");
  assert.equal(requests[0]?.headers["last-event-id"], "c0");
});

test("a waiting stream ends quietly when it is closed, and with an error when it is aborted", async () => {
  const { api, requests } = server(() => stream("id: c1\n\n", "waits"));
  const closed = await api.streamEvents("acme");
  const end = closed[Symbol.asyncIterator]().next();
  setImmediate(() => closed.close());
  assert.equal((await end).done, true);

  const controller = new AbortController();
  const aborted = await api.streamEvents("acme", { signal: controller.signal });
  setImmediate(() => controller.abort(new Error("enough")));
  await assert.rejects(aborted[Symbol.asyncIterator]().next(), /enough/);
  assert.equal(requests.length, 2);
});

test("a trace that stops before its end is an error, and is not begun again", async () => {
  const { api, requests } = server(() => stream('data: {"kind": "started"}\n\n', "ends"));
  const records = (await api.streamTrace("acme", { clientId: "pump-1" }))[Symbol.asyncIterator]();
  assert.equal((await records.next()).value?.kind, "started");
  await assert.rejects(records.next(), sdk.TransportError);
  assert.equal(requests.length, 1);
});

test("an event without an end does not fill the memory", async () => {
  const { api } = server(() => stream(`data: ${"x".repeat(FRAME_LENGTH_MAX)}`, "waits"));
  await assert.rejects(api.streamEvents("acme"), sdk.UnexpectedResponseError);
});

test("bytes are sent in Base64 to the endpoints that take HTTP, with a token", async () => {
  const { fetch, requests } = server(() => json({ topic: "answers", payload_base64: "/wA=" }));
  const endpoints = [{ url: "mqtt://127.0.0.1:1883", scheme: "mqtt", host: "", port: 1883 }, "wss://[::1]:8084/mqtt"];
  const nodes = new sdk.MessageClient({ endpoints, login: { token: "a.b.c" }, fetch });
  const bytes = Uint8Array.of(255, 0);
  const { data } = await nodes.request({ topic: "commands", payload: bytes, response_topic: "answers" });
  assert.deepEqual(sdk.payloadBytes(data), bytes);
  assert.equal(requests[0]?.url, "https://[::1]:8084/v1/requests");
  assert.equal(requests[0].headers.authorization, "Bearer a.b.c");
  assert.deepEqual(requests[0].body, { topic: "commands", payload_base64: "/wA=", response_topic: "answers" });
});

test("MQTT.js gets the servers of the endpoints", () => {
  assert.deepEqual(sdk.mqttOptions(["mqtts://[::1]", "mqtts://127.0.0.1:1"], LOGIN).servers, [
    { protocol: "mqtts", host: "::1", port: 8883 },
    { protocol: "mqtts", host: "127.0.0.1", port: 1 },
  ]);
  const { host, port, path, clientId } = sdk.mqttOptions("wss://[::1]:443", LOGIN, "pump-1");
  assert.deepEqual([host, port, path, clientId], ["[::1]", 443, "/mqtt", "pump-1"]);
  assert.throws(() => sdk.mqttOptions(["mqtts://127.0.0.1", "mqtt://127.0.0.1"], LOGIN), sdk.InvalidArgumentError);
  assert.throws(() => sdk.mqttOptions("mqtt://127.0.0.1", { mqtt_username: "acme.a" }), sdk.InvalidArgumentError);
});

test("a login webhook is verified from `Headers` and bytes, and its password is not shown", () => {
  const body = JSON.stringify(LOGIN);
  const now = new Date();
  const headers = new Headers({
    "Webhook-Id": "msg_1",
    "Webhook-Timestamp": String(Math.floor(now.getTime() / 1000)),
    "Webhook-Signature": new Webhook(WEBHOOK_SECRET).sign("msg_1", now, body),
  });
  const login = sdk.verifyLoginWebhook(WEBHOOK_SECRET, headers, new TextEncoder().encode(body));
  assert.deepEqual(login, LOGIN);
  assert.doesNotMatch(inspect(login), /tsd_hidden/);
});

interface Request {
  url: string;
  headers: Record<string, string>;
  body: unknown;
}

function server(respond: () => Response): { api: sdk.Tessera; fetch: sdk.Fetch; requests: Request[] } {
  const requests: Request[] = [];
  const fetch: sdk.Fetch = async (url, { headers, body }) => {
    requests.push({ url, headers: headers as Request["headers"], body: JSON.parse(String(body)) });
    return respond();
  };
  return { api: new sdk.Tessera({ url: URL, apiKey: "tsk_hidden", fetch }), fetch, requests };
}

function json(body: object): Response {
  return new Response(JSON.stringify(body), { headers: { etag: '"r1"', "set-cookie": "tessera=_hidden" } });
}

function stream(text: string, then: "ends" | "waits"): Response {
  const body = parts([new TextEncoder().encode(text)], then);
  return new Response(body, { headers: { "content-type": "text/event-stream" } });
}

function parts(all: Uint8Array[], then: "ends" | "waits"): ReadableStream<Uint8Array> {
  return new ReadableStream({
    start(controller): void {
      for (const part of all) controller.enqueue(part);
      if (then === "ends") controller.close();
    },
  });
}
