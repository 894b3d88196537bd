import type { ReactNode } from "react";
import { describeScope, sortScopes } from "./scopes";

/** What an API key may do. */
export function ScopeList({ scopes }: { scopes: readonly string[] }): ReactNode {
  return (
    <ul aria-label="Scopes" className="divide-y rounded-lg border">
      {sortScopes(scopes).map((scope) => (
        <li key={scope} className="px-3 py-2">
          <ScopeLine scope={scope} />
        </li>
      ))}
    </ul>
  );
}

/** The name stands beside the words, since the API names it when it refuses a request. */
export function ScopeLine({ scope }: { scope: string }): ReactNode {
  return (
    <>
      <span className="mr-1">{describeScope(scope)}</span> <span className="mono text-muted">{scope}</span>
    </>
  );
}
