import type { ReactNode } from "react";
import type { Usage } from "tessera-sdk";
import { formatBytes, formatCompact, formatCount, formatNumber } from "../../format/numbers";
import { Stat, Stats } from "../../ui/Stat";
import type { LiveQuotas } from "./reads";

interface Props {
  live: LiveQuotas | undefined;
  history: readonly Usage[] | undefined;
}

/** The load of this moment, above what the last 24 hours have had. */
export function LoadStats({ live, history }: Props): ReactNode {
  const now = live?.samples.at(-1);
  const sum = (meter: "messages_in" | "messages_out"): string =>
    history ? `24-hour total: ${formatCompact(history.reduce((total, step) => total + step[meter], 0))}` : "";
  const peak = history && Math.max(now?.connections ?? 0, ...history.map((step) => step.connections_peak));
  const retained = live?.quotas.find(({ name }) => name === "retained_messages")?.usage;
  return (
    <Stats>
      <Stat
        name="Connections"
        value={now && formatNumber(now.connections)}
        note={peak === undefined ? "" : `24-hour peak: ${formatNumber(peak)}`}
      />
      <Stat name="Messages in" value={now && <PerSecond rate={now.inPerSecond} />} note={sum("messages_in")} />
      <Stat name="Messages out" value={now && <PerSecond rate={now.outPerSecond} />} note={sum("messages_out")} />
      <Stat
        name="Stored"
        value={now && formatBytes(now.storedBytes)}
        note={now && retained != null ? `Queues and ${formatCount(retained, "retained message")}` : ""}
      />
    </Stats>
  );
}

function PerSecond({ rate }: { rate: number }): ReactNode {
  return (
    <>
      {formatNumber(rate)}
      <span className="ml-0.5 font-normal text-muted text-sm tracking-normal">/s</span>
    </>
  );
}
