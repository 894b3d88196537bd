import type { IPublishPacket, MqttClient } from "mqtt";
import { ApiError, type Endpoint } from "tessera-sdk";
import { describeFailure } from "../../api/failure";
import { Store } from "../../api/store";
import { connectMqtt } from "../../parts/mqtt/connect";
import { MqttRefusal } from "../../parts/mqtt/reasons";
import type { Identity, Lease } from "./logins";

/** The heartbeat pings far more often. This leaves room for a browser that delays the timers of a hidden tab. */
const KEEP_ALIVE_SECONDS = 180;

const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 15_000;

/** After these, another attempt would fail too, or would fight with a device or an administrator. */
const FINAL_CODES: ReadonlySet<number> = new Set([0x84, 0x85, 0x86, 0x87, 0x8a, 0x8c, 0x8e, 0x98]);

/** Why a connection was opened. */
export type Occasion = "start" | "renewal" | "loss";

export type ConnectionState =
  | { kind: "closed"; error?: unknown; wasOpen?: boolean }
  | { kind: "opening"; identity: Identity; occasion: Occasion; error?: unknown }
  | { kind: "open"; identity: Identity; occasion: Occasion; client: MqttClient; url: string; since: number };

interface Listeners {
  onOpen: (client: MqttClient, occasion: Occasion) => void;
  onMessage: (packet: IPublishPacket) => void;
}

/** All that lasts from a click on "Connect" to the end, over any number of MQTT connections. */
interface Run {
  identity: Identity;
  endpoints: readonly Endpoint[];
  failures: number;
  /** An attempt goes on only while this stays the same. So a loss cancels a renewal that waits for its token. */
  epoch: number;
  timer?: ReturnType<typeof setTimeout>;
}

/**
 * An MQTT connection that comes back after a loss, and changes its token in time. Its session is transient: a stored
 * one would go on filling its queue after the tab is closed, and a full queue can hold back the tenant's publishers.
 */
export class Connection {
  readonly state = new Store<ConnectionState>({ kind: "closed" });
  readonly #listeners: Listeners;
  #run: Run | undefined;

  constructor(listeners: Listeners) {
    this.#listeners = listeners;
  }

  get client(): MqttClient | undefined {
    const state = this.state.get();
    return state.kind === "open" ? state.client : undefined;
  }

  open(endpoints: readonly Endpoint[], identity: Identity): void {
    this.close();
    this.#run = { identity, endpoints, failures: 0, epoch: 0 };
    this.state.set({ kind: "opening", identity, occasion: "start" });
    void this.#attempt(this.#run, "start");
  }

  close(failure?: { error: unknown; wasOpen: boolean }): void {
    const { client } = this;
    clearTimeout(this.#run?.timer);
    this.#run = undefined;
    this.state.set({ kind: "closed", ...failure });
    client?.end();
  }

  async #attempt(run: Run, occasion: Occasion): Promise<void> {
    const { epoch } = run;
    const isWanted = (): boolean => this.#run === run && run.epoch === epoch;
    try {
      const lease = await run.identity.lease();
      if (isWanted()) await this.#connect(run, lease, occasion);
    } catch (error) {
      if (isWanted()) this.#retry(run, occasion, error);
    }
  }

  async #connect(run: Run, { login, renewsAt }: Lease, occasion: Occasion): Promise<void> {
    const { identity } = run;
    // A renewal leaves the former client open. It receives until the server ends it in favour of the new one.
    const former = this.client;
    if (former) this.state.set({ kind: "opening", identity, occasion });
    let url = "";
    const client = await connectMqtt(run.endpoints, login, identity.clientId, {
      keepalive: KEEP_ALIVE_SECONDS,
      resubscribe: false,
      prepare: (candidate, endpoint) => {
        url = endpoint.url;
        this.#listen(run, candidate, endpoint);
      },
    }).finally(() => former?.end(true));
    if (this.#run !== run) return void client.end();
    run.failures = 0;
    this.state.set({ kind: "open", identity, occasion, client, url, since: Date.now() });
    if (renewsAt !== undefined) this.#schedule(run, "renewal", renewsAt - Date.now());
    this.#listeners.onOpen(client, occasion);
  }

  #listen(run: Run, client: MqttClient, endpoint: Endpoint): void {
    let cause: Error = new Error("The connection was lost.");
    client.on("message", (_topic, _payload, packet) => this.#run === run && this.#listeners.onMessage(packet));
    client.on("disconnect", ({ reasonCode = 0, properties }) => {
      cause = new MqttRefusal(reasonCode, properties?.reasonString);
    });
    client.once("close", () => {
      if (this.client !== client) return;
      run.endpoints = [...run.endpoints.filter((other) => other !== endpoint), endpoint];
      run.epoch++;
      this.state.set({ kind: "opening", identity: run.identity, occasion: "loss" });
      this.#retry(run, "loss", cause);
    });
  }

  #retry(run: Run, occasion: Occasion, error: unknown): void {
    if (occasion === "start" || isFinal(error)) {
      this.close({ error, wasOpen: occasion !== "start" });
      return;
    }
    // While only the new token is missing, the former connection stays in use.
    const next = this.client ? "renewal" : "loss";
    if (next === "loss") this.state.set({ kind: "opening", identity: run.identity, occasion: next, error });
    this.#schedule(run, next, Math.min(RETRY_MS_MIN * 2 ** run.failures++, RETRY_MS_MAX));
  }

  #schedule(run: Run, occasion: Occasion, delayMs: number): void {
    clearTimeout(run.timer);
    run.timer = setTimeout(() => void this.#attempt(run, occasion), delayMs);
  }
}

function isFinal(error: unknown): boolean {
  if (error instanceof MqttRefusal) return FINAL_CODES.has(error.code);
  return error instanceof ApiError && describeFailure(error).kind !== "failed";
}
