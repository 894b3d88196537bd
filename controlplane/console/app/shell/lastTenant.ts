import type { Caller } from "../api/caller";

/** The id of the tenant that a user has opened last in this browser. */
export function lastTenant(caller: Caller): string | undefined {
  return withStorage(caller, (key) => localStorage.getItem(key) ?? undefined);
}

export function setLastTenant(caller: Caller, id: string): void {
  withStorage(caller, (key) => localStorage.setItem(key, id));
}

/** A browser may forbid storage. The console then only begins on another page. */
function withStorage<T>(caller: Caller, access: (key: string) => T): T | undefined {
  try {
    return caller.kind === "user" ? access(`last-tenant:${caller.user.id}`) : undefined;
  } catch {
    return undefined;
  }
}
