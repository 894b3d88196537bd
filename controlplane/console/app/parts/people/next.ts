const BASE = "/console";
const STORAGE_KEY = "next-after-provider";

/** The address that `next` names, or the start page if it would leave the console. Anybody can choose `next`. */
export function addressOfNext(next: string | undefined): string {
  // Parsing resolves `..` in all its spellings, as the browser would.
  const { pathname, search } = new URL(`http://console${BASE}${next?.startsWith("/") ? next : "/"}`);
  return pathname.startsWith(`${BASE}/`) && !pathname.includes("//") ? pathname + search : `${BASE}/`;
}

/** Keeps `next` while the browser is at an identity provider. */
export function keepNext(next: string | undefined): void {
  withStorage((storage) => storage.setItem(STORAGE_KEY, next ?? "/"));
}

/** Returns what was kept, once. */
export function takeNext(): string | undefined {
  return withStorage((storage) => {
    const next = storage.getItem(STORAGE_KEY);
    storage.removeItem(STORAGE_KEY);
    return next ?? undefined;
  });
}

/** A browser may forbid storage. The user then only begins on the start page. */
function withStorage<T>(access: (storage: Storage) => T): T | undefined {
  try {
    return access(sessionStorage);
  } catch {
    return undefined;
  }
}
