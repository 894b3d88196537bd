import { type QueryKey, type UseQueryResult, useQuery } from "@tanstack/react-query";
import type { Me, UnmetRequirement, Whoami } from "tessera-sdk";
import { BRANDING_KEY } from "./branding";
import { CALLER_KEY, cache } from "./cache";
import { currentClient, hasApiKey, setApiKey } from "./client";
import { isUnauthenticated } from "./failure";
import { Store } from "./store";

/** Who uses the console. */
export type Caller = { kind: "user"; user: Me } | { kind: "key"; key: Whoami };

/** The user whose session has ended under an open page, until somebody signs in. */
export const expiredUser = new Store<Me | undefined>(undefined);

/** The user for whom the cache has read. */
let lastUser: Me | undefined;

/** The session can end at any time, and another tab can sign in as anybody. */
async function readCaller({ signal }: { signal: AbortSignal }): Promise<Caller | null> {
  const caller = await requestCaller();
  signal.throwIfAborted();
  if (caller?.kind === "user") {
    if (lastUser && lastUser.id !== caller.user.id) discardReads();
    else if (expiredUser.get()) void cache.invalidateQueries({ predicate: isPrivate });
    lastUser = caller.user;
  }
  // The page must never be without both, or it would be unmounted.
  if (caller) cache.setQueryData(CALLER_KEY, caller);
  expiredUser.set(caller ? undefined : lastUser);
  return caller;
}

function isPrivate({ queryKey }: { queryKey: QueryKey }): boolean {
  return queryKey[0] !== CALLER_KEY[0] && queryKey[0] !== BRANDING_KEY[0];
}

function discardReads(): void {
  cache.removeQueries({ predicate: isPrivate });
}

async function requestCaller(): Promise<Caller | null> {
  try {
    if (hasApiKey()) return { kind: "key", key: (await currentClient().whoami()).data };
    return { kind: "user", user: (await currentClient().getMe()).data };
  } catch (error) {
    if (isUnauthenticated(error)) return null;
    throw error;
  }
}

/** Reads the caller, which is `null` if nobody is signed in. */
export function useCallerRead(): UseQueryResult<Caller | null> {
  return useQuery({ queryKey: CALLER_KEY, queryFn: readCaller });
}

/** Call this after each sign-in and sign-out. It discards all that the former caller has read. */
export async function changeCaller(apiKey?: string): Promise<void> {
  setApiKey(apiKey);
  // The branding is the same for everybody.
  await cache.cancelQueries({ predicate: ({ queryKey }) => queryKey[0] !== BRANDING_KEY[0] });
  lastUser = undefined;
  discardReads();
  await cache.fetchQuery({ queryKey: CALLER_KEY, queryFn: readCaller, staleTime: 0 });
}

/** The first role that the caller lacks until they set up a second factor. */
export function unmetSecondFactor(caller: Caller): UnmetRequirement | undefined {
  if (caller.kind === "key") return undefined;
  return caller.user.unmet_requirements?.find(({ requirement }) => requirement === "second_factor");
}

/** The caller's scopes in the whole installation. A customer has none. */
export function platformScopes(caller: Caller): readonly string[] {
  if (caller.kind === "user") return caller.user.platform_scopes;
  return caller.key.role.startsWith("platform-") ? caller.key.scopes : [];
}

/** The caller's scopes in an organization, given by id or slug, and in its tenants. */
export function organizationScopes(caller: Caller, organization: string | null | undefined): readonly string[] {
  if (caller.kind === "key") return caller.key.scopes;
  const membership = caller.user.memberships.find(
    (one) => one.organization === organization || one.slug === organization,
  );
  return [...caller.user.platform_scopes, ...(membership?.scopes ?? [])];
}
