import type { ConnectAttempt } from "tessera-sdk";
import { titleOf } from "../../../format/text";

const CAUSE_TITLES = new Map(
  Object.entries({
    banned: "Banned",
    busy: "Too many logins at once",
    certificate_refused: "Certificate not accepted",
    client_identifier_invalid: "Invalid client identifier",
    client_identifier_taken: "Client identifier of another login",
    connect_denied: "Connecting denied by a policy",
    connect_invalid: "Invalid CONNECT",
    login_abandoned: "Closed during the login",
    no_issuer_keys: "Keys of the token issuer not available",
    no_tenant: "Login of another tenant",
    not_allowed: "Not allowed by a policy",
    nothing_shown: "No password or certificate",
    other_client_identifier: "Wrong client identifier",
    other_username: "Wrong user name",
    scram_failed: "SCRAM failed",
    token_refused: "Token not accepted",
    too_many_failures: "Too many wrong passwords",
    unavailable: "Temporarily unavailable",
    unknown_user: "Unknown user name",
    webhook_failed: "Login webhook failed",
    webhook_refused: "Refused by the login webhook",
  }),
);

/** The refusals with one cause. */
export interface CauseGroup {
  cause: string;
  count: number;
  /** The last attempt of each device, with the count of all its attempts. The newest is first. */
  devices: [ConnectAttempt, ...ConnectAttempt[]];
}

export function causeTitle(cause: string): string {
  return CAUSE_TITLES.get(cause) ?? titleOf(cause);
}

export function deviceKey({ client_id, username }: Partial<Pick<ConnectAttempt, "client_id" | "username">>): string {
  return JSON.stringify([client_id, username]);
}

/** The most frequent cause is first. Ordered by time, the groups would change places with each attempt. */
export function groupByCause(attempts: readonly ConnectAttempt[]): CauseGroup[] {
  const groups = new Map<string, CauseGroup>();
  for (const attempt of attempts.toSorted((a, b) => Date.parse(b.last_at) - Date.parse(a.last_at))) {
    const { cause, count } = attempt;
    const group = groups.get(cause);
    if (!group) {
      groups.set(cause, { cause, count, devices: [{ ...attempt }] });
      continue;
    }
    group.count += count;
    const device = group.devices.find((known) => deviceKey(known) === deviceKey(attempt));
    if (!device) group.devices.push({ ...attempt });
    else {
      device.count += count;
      if (Date.parse(attempt.first_at) < Date.parse(device.first_at)) device.first_at = attempt.first_at;
    }
  }
  return [...groups.values()].sort((a, b) => b.count - a.count || a.cause.localeCompare(b.cause));
}
