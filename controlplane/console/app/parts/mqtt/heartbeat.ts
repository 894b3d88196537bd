import type { MqttClient } from "mqtt";

/** Proxies close a connection that is silent for a while: nginx after 60 seconds. */
const PING_MS = 25_000;

/** Pings until the connection closes, and closes it if nothing at all arrives between two pings. */
export function startHeartbeat(client: MqttClient): void {
  let hasHeard = true;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const schedule = (): void => {
    clearTimeout(timer);
    timer = setTimeout(beat, PING_MS);
  };
  const beat = (): void => {
    if (!hasHeard) return void client.end(true);
    hasHeard = false;
    schedule();
    client.sendPing();
  };
  client.on("packetreceive", ({ cmd }) => {
    hasHeard = true;
    // In a hidden tab, Chromium runs a chain of timers only once a minute. A timer that a packet sets begins anew.
    if (cmd === "pingresp") schedule();
  });
  client.once("close", () => clearTimeout(timer));
  schedule();
}
