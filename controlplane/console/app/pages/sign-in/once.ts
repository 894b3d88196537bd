import { useEffect, useEffectEvent, useRef, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { currentClient } from "../../api/client";

/**
 * Runs an action when the component appears, and never again, although StrictMode runs effects twice. It is for
 * secrets that work once. Its outcome is not in the cache, so a change of the caller does not discard it.
 */
export function useOnce<T>(action: (api: Tessera) => Promise<T>): { result?: T; error?: unknown } {
  const [outcome, setOutcome] = useState<{ result?: T; error?: unknown }>({});
  const hasBegun = useRef(false);
  const run = useEffectEvent(action);
  useEffect(() => {
    if (hasBegun.current) return;
    hasBegun.current = true;
    run(currentClient()).then(
      (result) => setOutcome({ result }),
      (error: unknown) => setOutcome({ error }),
    );
  }, []);
  return outcome;
}
