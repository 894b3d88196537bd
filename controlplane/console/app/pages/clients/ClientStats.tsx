import type { ReactNode } from "react";
import type { ClientActivity, DropCount } from "tessera-sdk";
import { formatNumber } from "../../format/numbers";
import { Stat, Stats } from "../../ui/Stat";
import { Time } from "../../ui/Time";

/** The messages of the client's current or last connection, and its denials and drops. */
export function ClientStats({ activity }: { activity: ClientActivity }): ReactNode {
  const connection = activity.connection ?? activity.last_disconnect?.connection;
  if (!connection && activity.drops.length === 0) return null;
  return (
    <div className="flex flex-col gap-2">
      <Stats>
        <Count name="Published" count={connection?.messages_published} lastAt={connection?.last_published_at} />
        <Count name="Received" count={connection?.messages_delivered} lastAt={connection?.last_delivered_at} />
        <Sum name="Denied" drops={activity.drops.filter(({ kind }) => kind !== "delivery")} />
        <Sum name="Dropped" drops={activity.drops.filter(({ kind }) => kind === "delivery")} />
      </Stats>
      <p className="text-muted text-xs">
        Message counts cover the {activity.connection ? "current" : "last recorded"} connection. Denials and drops add
        up across connections.
      </p>
    </div>
  );
}

function Sum({ name, drops }: { name: string; drops: readonly DropCount[] }): ReactNode {
  return <Count name={name} count={drops.reduce((sum, { count }) => sum + count, 0)} lastAt={drops[0]?.last_at} />;
}

function Count({ name, count, lastAt }: { name: string; count?: number; lastAt?: string | null }): ReactNode {
  const last = lastAt && (
    <>
      Last: <Time at={lastAt} />
    </>
  );
  return <Stat name={name} value={count === undefined ? undefined : formatNumber(count)} note={last ?? ""} />;
}
