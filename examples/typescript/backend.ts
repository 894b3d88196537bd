// A small backend. It provisions a tenant and a device, follows the device's presence, and sends it each line of the
// standard input as a command. ../README.md says how to run it.

import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import mqtt, { type MqttClient } from "mqtt";
import {
  ApiError,
  type Event,
  type Login,
  MessageClient,
  mqttOptions,
  type PolicyStatement,
  Tessera,
  TransportError,
} from "tessera-sdk";

const DEVICE = "pump-1";
const ATTEMPTS_MAX = 60;

const tenant = process.argv[2] ?? fail("usage: backend TENANT");
const tessera = Tessera.fromEnv();

await tessera.createTenant({ slug: tenant, plan: "pro" });
const deviceLogin = await createLogin(DEVICE, { subscribe: "commands/{username}", publish: "answers/{username}" });
const backendLogin = await createLogin("backend", { subscribe: "answers/+", publish: "commands/+" });

// The stream is open before the device connects, so it has every event.
const events = await patiently(() => tessera.streamEvents(tenant, { clientId: DEVICE }));
const presence = followPresence(events);
const device = simulateDevice(urls("TESSERA_MQTT_URLS"), deviceLogin);

const nodes = new MessageClient({ endpoints: urls("TESSERA_NODE_URLS"), login: backendLogin });
for await (const command of createInterface({ input: process.stdin })) {
  // The SDK cannot know that these commands do no harm twice, so sending them again is up to us.
  const { data: answer } = await patiently(() =>
    nodes.request({
      topic: `commands/${DEVICE}`,
      payload: command,
      response_topic: `answers/${DEVICE}`,
      timeout_seconds: 5,
    }),
  );
  console.log(`${DEVICE} answered: ${answer.payload}`);
}

events.close();
await presence;
await device.endAsync(true);
await patiently(deleteTenant);

async function createLogin(username: string, topics: { subscribe: string; publish: string }): Promise<Login> {
  const statements: PolicyStatement[] = [
    { effect: "allow", actions: ["subscribe"], topics: [topics.subscribe] },
    { effect: "allow", actions: ["publish"], topics: [topics.publish] },
  ];
  const { data } = await tessera.createCredential(tenant, { username, policy: { statements } }, { wait: "applied" });
  return data;
}

/** The stream resumes by itself, so nothing is missed while a server is away. */
async function followPresence(events: AsyncIterable<Event>): Promise<void> {
  for await (const { type } of events) {
    if (type === "tessera.client.connected.v1") console.log(`${DEVICE} is online`);
    if (type === "tessera.client.disconnected.v1") console.log(`${DEVICE} is offline`);
  }
}

/** Stands in for the real device. When its connection ends, it goes on to the next node. */
function simulateDevice(urls: string[], login: Login): MqttClient {
  const client = mqtt.connect({ ...mqttOptions(urls, login, DEVICE), resubscribe: false });
  client.on("error", (error) => console.error(`${DEVICE}: ${error.message}`));
  client.on("connect", () => client.subscribe(`commands/${DEVICE}`, { qos: 1 }));
  client.on("message", (_topic, command, { properties }) => {
    const { responseTopic, correlationData } = properties ?? {};
    if (!responseTopic || !correlationData) return;
    client.publish(responseTopic, `done: ${command}`, { qos: 1, properties: { correlationData } });
  });
  return client;
}

/** An earlier attempt may have done it, so a tenant that is gone is as good. */
async function deleteTenant(): Promise<void> {
  try {
    await tessera.deleteTenant(tenant);
  } catch (error) {
    if (!(error instanceof ApiError && error.code === "not_found")) throw error;
  }
}

/** Tries again while the device reconnects, a node does not have the new tenant yet, or a server is away. */
async function patiently<T>(action: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await action();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !isTemporary(error)) throw error;
      console.error(`attempt ${attempt} has failed: ${error}`);
      await sleep(1000);
    }
  }
}

function isTemporary(error: unknown): boolean {
  if (!(error instanceof ApiError)) return error instanceof TransportError;
  return error.status >= 500 || ["no_receivers", "unauthenticated", "event_log_off"].includes(error.code);
}

function urls(variable: string): string[] {
  return process.env[variable]?.split(",") ?? fail(`${variable} is not set`);
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}
