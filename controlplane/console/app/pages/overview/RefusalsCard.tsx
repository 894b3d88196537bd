import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatCount } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { None } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Time } from "../../ui/Time";
import { SummaryCard } from "./SummaryCard";

const SHOWN = 3;
const REFRESH_MS = 10_000;

export function RefusalsCard(): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["listConnectAttempts", id, { limit: SHOWN }],
    (api, signal) => api.listConnectAttempts(id, { limit: SHOWN, signal }).page(),
    { refreshMs: REFRESH_MS },
  );
  return (
    <SummaryCard title="Last refused connections" more={{ title: "All refusals", to: "/tenants/$tenant/refusals" }}>
      <Loaded read={read} skeleton={<Skeleton className="h-36" />}>
        {({ data }) =>
          data.length === 0 ? (
            <p className="min-h-36 text-muted">No device was refused. If one cannot connect, the reason shows here.</p>
          ) : (
            <ul className="flex min-h-36 flex-col gap-3">
              {data.map((attempt) => (
                <Refusal key={keyOf(attempt)} attempt={attempt} />
              ))}
            </ul>
          )
        }
      </Loaded>
    </SummaryCard>
  );
}

function keyOf({ first_at, cause, client_id, username, address }: ConnectAttempt): string {
  return JSON.stringify([first_at, cause, client_id, username, address]);
}

function Refusal({
  attempt: { client_id, username, count, last_at, explanation },
}: {
  attempt: ConnectAttempt;
}): ReactNode {
  const name = client_id || username;
  const reason = visible(sentence(explanation));
  return (
    <li className="flex flex-col gap-1">
      <div className="flex items-baseline justify-between gap-3">
        <span className="truncate">{name ? <Mono text={name} /> : <None>Without a name</None>}</span>
        <span className="shrink-0 text-muted text-xs">
          {count > 1 && `${formatCount(count, "time")}, last `}
          <Time at={last_at} />
        </span>
      </div>
      <p title={reason} className="truncate text-muted text-xs">
        {reason}
      </p>
    </li>
  );
}
