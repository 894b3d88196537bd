import type { ReactNode } from "react";

const LEVELS = {
  "{username}": "The device's own user name. It gives each device its own topics.",
  "{client_id}": "Its client identifier. A device chooses that itself, so prefer the user name.",
  "+": "Any one level.",
  "#": "All further levels.",
};

export function StatementsHelp(): ReactNode {
  return (
    <div className="flex flex-col gap-2 rounded-lg bg-canvas p-3 text-muted text-xs">
      <p>
        What no statement allows is denied, except connecting, and Deny wins over Allow. A whole level of a topic filter
        may be:
      </p>
      <dl className="grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 gap-y-1">
        {Object.entries(LEVELS).map(([level, meaning]) => (
          <div key={level} className="contents">
            <dt className="mono text-ink">{level}</dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
