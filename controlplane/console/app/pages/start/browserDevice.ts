import type { MqttClient } from "mqtt";
import { useEffect, useRef, useState } from "react";
import type { CredentialWithSecret, Login } from "tessera-sdk";
import { currentClient } from "../../api/client";
import { useTenant } from "../../api/context";
import { describeFailure } from "../../api/failure";
import { connectMqtt } from "../../parts/mqtt/connect";
import { describeReason, withReason } from "../../parts/mqtt/reasons";
import { commandTopic, helloTopic } from "../../parts/policy/firstDevice";
import { DEVICE_STATEMENTS } from "../../parts/policy/presets";

const LINES_KEPT = 8;
const LINE_LENGTH_MAX = 300;

/** One connection of the browser as a device. */
export interface Run {
  /** The id of its credential. */
  credential: string;
  isActive: boolean;
  /** What it has printed last. */
  lines: readonly { id: number; text: string }[];
}

export interface BrowserDevice {
  run: Run | undefined;
  play: (credential: CredentialWithSecret) => void;
  stop: () => void;
}

/** Lets the browser do what the page's code does, until it is stopped or the page is left. */
export function useBrowserDevice(): BrowserDevice {
  const tenant = useTenant().id;
  const [run, setRun] = useState<Run>();
  const current = useRef<AbortController>(undefined);
  useEffect(() => () => current.current?.abort(), []);

  const play = (credential: CredentialWithSecret): void => {
    current.current?.abort();
    const own = new AbortController();
    current.current = own;
    const print = (text: string, isActive = true): void => {
      if (!own.signal.aborted) setRun((former) => former && { ...withLine(former, text), isActive });
    };
    const end = (text: string): void => {
      print(text, false);
      own.abort();
    };
    setRun({ credential: credential.id, isActive: true, lines: [] });
    playDevice(tenant, credential, { print, end, signal: own.signal }).catch((error: Error) =>
      end(describeFailure(withReason(error)).detail),
    );
  };
  const stop = (): void => {
    current.current?.abort();
    setRun((former) => former && { ...withLine(former, "disconnected"), isActive: false });
  };
  return { run, play, stop };
}

function withLine(run: Run, text: string): Run {
  const line = { id: (run.lines.at(-1)?.id ?? 0) + 1, text: text.slice(0, LINE_LENGTH_MAX) };
  return { ...run, lines: [...run.lines, line].slice(-LINES_KEPT) };
}

interface Output {
  print: (text: string) => void;
  /** Prints why the connection has ended. */
  end: (text: string) => void;
  signal: AbortSignal;
}

async function playDevice(tenant: string, credential: CredentialWithSecret, output: Output): Promise<void> {
  const { print, signal } = output;
  const { data: endpoints } = await currentClient().getEndpoints(tenant, { signal });
  // With the name as its identifier, it would take over the session of the real device.
  const clientId = `browser-${Math.random().toString(36).slice(2, 8)}`;
  const client = await connectMqtt(endpoints.data, await loginOf(tenant, credential, signal), clientId);
  if (signal.aborted) return client.endAsync();
  follow(client, output);
  print("connected");
  await client.subscribeAsync(commandTopic(credential.username), { qos: 1 });
  print(`subscribed to ${commandTopic(credential.username)}`);
  await client.publishAsync(helloTopic(credential.username), "Hello from the browser", { qos: 1, retain: true });
  print(`published to ${helloTopic(credential.username)}`);
}

/** Once the secret is no longer known, a token stands in for it. A new secret could lock the real device out. */
async function loginOf(tenant: string, credential: CredentialWithSecret, signal: AbortSignal): Promise<Login> {
  if (credential.secret) return credential;
  const token = { username: credential.username, statements: [...DEVICE_STATEMENTS] };
  return (await currentClient().createToken(tenant, token, { signal })).data;
}

function follow(client: MqttClient, { print, end, signal }: Output): void {
  signal.addEventListener("abort", () => client.end(true));
  client.on("message", (_topic, payload) => print(`received: ${payload.toString()}`));
  client.on("disconnect", ({ reasonCode = 0 }) => end(describeReason(reasonCode)));
  client.on("error", (error) => end(withReason(error).message));
  client.on("close", () => end("The connection was lost."));
}
