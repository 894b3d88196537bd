import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { sentence } from "../../format/text";
import { RefusalMend } from "../../parts/refusal/RefusalMend";
import { None } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";
import { useRefusals } from "./reads";
import { SummaryCard } from "./SummaryCard";

const SHOWN = 3;

export function RefusalsCard(): ReactNode {
  const read = useRefusals();
  return (
    <SummaryCard title="Refused connections" more={{ title: "View all", to: "/tenants/$tenant/refusals" }}>
      <Loaded read={read} skeleton={<Skeleton className="h-36" />}>
        {({ data }) =>
          data.length === 0 ? (
            <p className="min-h-36 text-muted">
              No refused connections. If a device cannot connect, the reason appears here.
            </p>
          ) : (
            <ul className="flex min-h-36 flex-col gap-3">
              {newestOfEach(data).map((attempt) => (
                <Refusal key={keyOf(attempt)} attempt={attempt} />
              ))}
            </ul>
          )
        }
      </Loaded>
    </SummaryCard>
  );
}

function keyOf({ cause, client_id, username }: ConnectAttempt): string {
  return JSON.stringify([cause, client_id, username]);
}

/** A device that keeps trying has an entry for each minute, and would crowd out the others. */
function newestOfEach(attempts: readonly ConnectAttempt[]): ConnectAttempt[] {
  const keys = attempts.map(keyOf);
  return attempts.filter((attempt, index) => keys.indexOf(keyOf(attempt)) === index).slice(0, SHOWN);
}

function Refusal({ attempt }: { attempt: ConnectAttempt }): ReactNode {
  const name = attempt.client_id || attempt.username;
  // The first sentence says what was wrong. The button takes the place of the others, which say what to do.
  const [fault = ""] = attempt.explanation.split(/(?<=\.) (?=[A-Z])/);
  return (
    <li className="flex flex-wrap items-center gap-x-4 gap-y-2">
      <div className="min-w-0 grow basis-56">
        <div className="flex items-baseline gap-2">
          <span className="truncate">{name ? <Mono text={name} /> : <None>No client ID</None>}</span>
          <span className="shrink-0 text-muted text-xs">
            <Time at={attempt.last_at} />
          </span>
        </div>
        <p className="mt-1 line-clamp-2 text-muted text-xs">
          <Prose text={sentence(fault)} />
        </p>
      </div>
      <RefusalMend attempt={attempt} />
    </li>
  );
}
