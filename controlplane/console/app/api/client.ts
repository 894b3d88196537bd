import { Tessera } from "tessera-sdk";

/** Pass this to a write that concerns nodes. Its response then says how many nodes have applied it. */
export const APPLIED = { wait: "applied" } as const;

/** A person waits for each call, so the client gives up after a few attempts. */
export function newClient(apiKey?: string): Tessera {
  return new Tessera({ url: location.origin, apiKey, retry: { attempts: 4 } });
}

/** It is made on first use, so that tests can import modules without a browser. */
let client: Tessera | undefined;
let hasKey = false;

/** The client of whoever uses the console. Components get it from `useRead` and `useWrite`. */
export function currentClient(): Tessera {
  client ??= newClient();
  return client;
}

/** Whether requests carry an API key instead of the cookie of a user. */
export function hasApiKey(): boolean {
  return hasKey;
}

/** Makes requests carry an API key, or the cookie again. A key is kept only in this page's memory. */
export function setApiKey(apiKey: string | undefined): void {
  client = newClient(apiKey);
  hasKey = apiKey !== undefined;
}
