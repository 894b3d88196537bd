import type { Role } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { type Scope, sortScopes } from "../../parts/scopes/scopes";
import type { Choice } from "../../ui/fields";
import type { KeyOwner, KeyRequest } from "./owners";
import { scopesOfRole } from "./owners";

const DAY_MS = 86_400_000;

export interface KeyDraft {
  name: string;
  role: Role;
  hasChosenScopes: boolean;
  scopes: readonly Scope[];
  /** A number of days, `never` or `date`. */
  lifetime: string;
  /** The local time at which it expires, if `lifetime` is `date`. */
  expires_at: string;
}

export const LIFETIMES: readonly Choice<string>[] = [
  { value: "never", label: "Never" },
  { value: "7", label: "In 7 days" },
  { value: "30", label: "In 30 days" },
  { value: "90", label: "In 90 days" },
  { value: "365", label: "In 1 year" },
  { value: "date", label: "Custom" },
];

export function offeredScopes(owner: KeyOwner, role: Role): Scope[] {
  return sortScopes([...new Set([...scopesOfRole(owner, role), ...owner.extraScopes])]);
}

export function keyRequestOf(draft: KeyDraft, owner: KeyOwner, now: number): KeyRequest {
  // A scope may have been ticked under the other role.
  const scopes = offeredScopes(owner, draft.role).filter((scope) => draft.scopes.includes(scope));
  if (draft.hasChosenScopes && scopes.length === 0) throw new InvalidField("/scopes", "Choose at least one scope.");
  return {
    name: draft.name.trim(),
    role: draft.role,
    scopes: draft.hasChosenScopes ? scopes : undefined,
    expires_at: expiryOf(draft, now),
  };
}

function expiryOf({ lifetime, expires_at }: KeyDraft, now: number): string | undefined {
  if (lifetime === "never") return undefined;
  const end = lifetime === "date" ? Date.parse(expires_at) : now + Number(lifetime) * DAY_MS;
  if (!(end > now)) throw new InvalidField("/expires_at", "Choose a time in the future.");
  return new Date(end).toISOString();
}
