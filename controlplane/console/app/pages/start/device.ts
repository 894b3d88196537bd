import type { Client, ConnectAttempt, Credential } from "tessera-sdk";
import { isInnerConnection } from "../../parts/mqtt/clients";

/** The name is also the client identifier, which has at most so many bytes. */
const NAME_BYTES_MAX = 256;

/** Devices that run the code of version 0.3 use these topics. */
export function formerTopics(name: string): { hello: string; commands: string } {
  return { hello: `devices/${name}/hello`, commands: `devices/${name}/commands` };
}

/** Says why a user name cannot also be a client identifier and a level of a topic. */
export function nameFault(name: string): string | undefined {
  if (/[/+#]/.test(name)) return "The username is used in topics, so it cannot contain /, + or #.";
  if (new TextEncoder().encode(name).length > NAME_BYTES_MAX) return `Use at most ${NAME_BYTES_MAX} bytes.`;
  return undefined;
}

export function proposeName(taken: readonly string[]): string {
  let number = 1;
  while (taken.includes(`sensor-${number}`)) number++;
  return `sensor-${number}`;
}

/** The client that stands for the device, of those with its user name. */
export function chooseClient(clients: readonly Client[], name: string): Client | undefined {
  // A node publishes HTTP requests on such connections of its own, and they outlast the request.
  const devices = clients.filter(({ client_id }) => !isInnerConnection(client_id));
  const ranked = [...devices.filter(({ client_id }) => client_id === name), ...devices];
  return ranked.find(({ online }) => online) ?? ranked[0];
}

/**
 * The refusal that keeps the device out now, if there is one. A change of the credential may have mended earlier ones.
 *
 * @param attempts The newest first.
 * @param seenAt When the device is last known to have got in.
 */
export function currentRefusal(
  attempts: readonly ConnectAttempt[],
  { username, updated_at }: Pick<Credential, "username" | "updated_at">,
  seenAt: readonly string[],
): ConnectAttempt | undefined {
  const since = Math.max(...[updated_at, ...seenAt].map((moment) => Date.parse(moment)));
  const recent = attempts.filter(({ last_at }) => Date.parse(last_at) >= since);
  const own = recent.find((attempt) => attempt.username === username || attempt.client_id === username);
  // Until the device has got in once, a user name that nobody has is most likely its own, mistyped.
  return own ?? (seenAt.length === 0 ? recent.find(({ cause }) => cause === "unknown_user") : undefined);
}
