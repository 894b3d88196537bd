import type { ReactNode } from "react";

const LEVELS = {
  "{username}": "The device's username. Use it to give each device its own topics.",
  "{client_id}": "The client ID. Devices choose their own, so prefer the username.",
  "{label.NAME}": "A label of the device's credential, such as its site. Without a value, it allows nothing.",
  "{claim.NAME}": "A claim of the device's token. List it among the issuer's variable claims.",
  "+": "Any single level.",
  "#": "All remaining levels.",
};

export function StatementsHelp(): ReactNode {
  return (
    <div className="flex flex-col gap-2 rounded-lg bg-canvas p-3 text-muted text-xs">
      <p>
        Anything not allowed is denied, except connecting. Deny overrides Allow. Topic filters support these levels:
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
