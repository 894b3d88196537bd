import type { ReactNode } from "react";
import type { SharedPolicy } from "tessera-sdk";
import { None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { ACTION_TITLES } from "./statements";

/** A row shows so many statements. */
const ROW_STATEMENTS_MAX = 3;

export function StatementLines({ policy: { statements } }: { policy: SharedPolicy }): ReactNode {
  if (statements.length === 0) return <None />;
  const lines = new Map(statements.map((statement) => [JSON.stringify(statement), statement]));
  return (
    <>
      {[...lines].slice(0, ROW_STATEMENTS_MAX).map(([key, { effect, actions, topics = [] }]) => (
        <p key={key} className="truncate">
          <span className="text-muted">
            {effect === "allow" ? "Allow" : "Deny"}{" "}
            {actions.map((action) => ACTION_TITLES[action].toLowerCase()).join(", ")}
          </span>{" "}
          <Mono text={topics.join("  ")} />
        </p>
      ))}
      {lines.size > ROW_STATEMENTS_MAX && <None>{`and ${lines.size - ROW_STATEMENTS_MAX} more`}</None>}
    </>
  );
}
