import { MutationCache, QueryCache, QueryClient } from "@tanstack/react-query";
import { isUnauthenticated } from "./failure";

export const CALLER_KEY = ["caller"] as const;

/** A 401 may mean that the session has ended. Reading the caller again tells, and leads to the sign-in page. */
function checkSession(error: Error): void {
  if (isUnauthenticated(error)) void cache.invalidateQueries({ queryKey: CALLER_KEY });
}

/** All that was read from the API. */
export const cache: QueryClient = new QueryClient({
  queryCache: new QueryCache({ onError: checkSession }),
  mutationCache: new MutationCache({ onError: checkSession }),
  defaultOptions: {
    // The SDK repeats requests where that is safe. An API on this machine works although the browser is offline.
    queries: { retry: false, networkMode: "always", staleTime: 2_000 },
    // The result of a write may have a secret, so it is not kept.
    mutations: { networkMode: "always", gcTime: 0 },
  },
});
