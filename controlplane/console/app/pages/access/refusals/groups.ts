import type { ConnectAttempt } from "tessera-sdk";
import { titleOf } from "../../../format/text";

const CAUSE_TITLES = new Map(
  Object.entries({
    banned: "Banned",
    busy: "Too many concurrent logins",
    certificate_refused: "Certificate rejected",
    client_id_denied: "Client ID denied by policy",
    client_identifier_invalid: "Invalid client ID",
    client_identifier_taken: "Client ID already in use",
    connect_denied: "Connection denied by policy",
    connect_invalid: "Invalid CONNECT",
    login_abandoned: "Closed during authentication",
    no_issuer_keys: "Token issuer keys unavailable",
    no_tenant: "Credentials of another tenant",
    not_allowed: "Denied by policy",
    nothing_shown: "No password or certificate",
    other_certificate: "Credential has another certificate",
    other_client_identifier: "Wrong client ID",
    other_username: "Wrong username",
    scram_failed: "SCRAM failed",
    several_tenants: "Fits several tenants",
    token_refused: "Token rejected",
    too_many_failures: "Too many wrong passwords",
    unavailable: "Temporarily unavailable",
    unknown_user: "Unknown username",
    webhook_failed: "Login webhook failed",
    webhook_refused: "Refused by login webhook",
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
