import type { ReactNode } from "react";
import type { Usage } from "tessera-sdk";
import { formatBytes, formatCompact, formatCount, formatNumber } from "../../format/numbers";
import { formatRate } from "../../parts/chart/data";
import { Stat, Stats } from "../../ui/Stat";
import type { Figures } from "./figures";
import type { LiveQuotas } from "./reads";

interface Props {
  figures: Figures;
  live: LiveQuotas | undefined;
  history: readonly Usage[] | undefined;
}

/** The load of this moment, above what the last 24 hours have had. */
export function LoadStats({ figures: { now, average }, live, history }: Props): ReactNode {
  const rate = (name: "inPerSecond" | "outPerSecond"): ReactNode =>
    now && (average ? <Rate value={average[name] * 60} unit="/min avg." /> : <Rate value={now[name]} unit="/s" />);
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
      <Stat name="Messages in" value={rate("inPerSecond")} note={sum("messages_in")} />
      <Stat name="Messages out" value={rate("outPerSecond")} note={sum("messages_out")} />
      <Stat
        name="Stored"
        value={now && formatBytes(now.storedBytes)}
        note={now && retained != null ? `Queues and ${formatCount(retained, "retained message")}` : ""}
      />
    </Stats>
  );
}

function Rate({ value, unit }: { value: number; unit: string }): ReactNode {
  return (
    <>
      {formatRate(value)}
      <span className="ml-0.5 font-normal text-muted text-sm tracking-normal">{unit}</span>
    </>
  );
}
