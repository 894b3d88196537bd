import type { ReactNode } from "react";
import type { PolicyStatement } from "tessera-sdk";
import { Badge } from "../../ui/Badge";
import { Mono } from "../../ui/Mono";
import { ACTION_TITLES } from "./statements";

export function StatementList({ statements }: { statements: readonly PolicyStatement[] }): ReactNode {
  if (statements.length === 0) {
    return <p className="text-muted">No statements. Devices can connect, but cannot publish or subscribe.</p>;
  }
  // Equal statements would have equal keys, and say nothing more than one.
  const distinct = new Map(statements.map((statement) => [JSON.stringify(statement), statement]));
  return (
    <ul aria-label="Statements" className="divide-y rounded-lg border bg-surface">
      {[...distinct].map(([key, { effect, actions, topics }]) => (
        <li key={key} className="grid grid-cols-[3rem_minmax(0,1fr)] gap-x-2 px-3 py-2.5">
          <span>
            <Badge tone={effect === "allow" ? "good" : "bad"}>{effect === "allow" ? "Allow" : "Deny"}</Badge>
          </span>
          <div className="flex flex-col gap-0.5">
            <span className="text-muted">{actions.map((action) => ACTION_TITLES[action]).join(", ")}</span>
            {[...new Set(topics)].map((topic) => (
              <Mono key={topic} text={topic} wraps />
            ))}
          </div>
        </li>
      ))}
    </ul>
  );
}
