import type { ReactNode } from "react";
import type { TraceRecord } from "tessera-sdk";
import { titleOf, visible } from "../../../format/text";
import { formatTimeOfDay, timeZoneName } from "../../../format/time";
import { bytesOf } from "../../../parts/payload/bytes";
import { PayloadLine } from "../../../parts/payload/Payload";
import { Mono } from "../../../ui/Mono";
import type { Column } from "../../../ui/Table";
import { lookOfKind } from "./kinds";

const CLIENT: Column<TraceRecord> = {
  title: "Client",
  width: "w-[16%]",
  from: "md",
  cell: ({ client_id }) => client_id && <Mono text={client_id} />,
};

export const FILTER_TRACE_COLUMNS: readonly Column<TraceRecord>[] = [
  { title: `Time (${timeZoneName()})`, width: "w-24 @lg:w-32", cell: ({ at }) => <ExactTime at={at} /> },
  { title: "Packet", width: "w-30 @lg:w-54", cell: (record) => <Packet record={record} /> },
  CLIENT,
  { title: "Details", wraps: true, cell: (record) => <Details record={record} /> },
];

export const CLIENT_TRACE_COLUMNS = FILTER_TRACE_COLUMNS.filter((column) => column !== CLIENT);

function ExactTime({ at }: { at: string }): ReactNode {
  return (
    <time dateTime={at} className="font-normal">
      {formatTimeOfDay(at)}
      <span className="@max-lg:hidden text-muted">.{String(new Date(at).getMilliseconds()).padStart(3, "0")}</span>
    </time>
  );
}

function Packet({ record: { kind, packet } }: { record: TraceRecord }): ReactNode {
  const { title, Icon, color } = lookOfKind(kind);
  return (
    <span className="flex items-center gap-1.5">
      <Icon className={`size-3.5 shrink-0 ${color}`} />
      <span className={`w-20 shrink-0 ${color} ${packet ? "@max-lg:sr-only" : ""}`}>{title} </span>
      {packet && <span className="mono truncate">{packet}</span>}
    </span>
  );
}

function Details({ record }: { record: TraceRecord }): ReactNode {
  const { topic, payload_bytes, detail, reason, packet_id } = record;
  const words = detail || (reason && titleOf(reason));
  return (
    <div className="text-muted">
      {topic && (
        <p className="truncate">
          <span className="mr-2 text-ink">
            <Mono text={topic} />
          </span>{" "}
          {typeof payload_bytes === "number" && <PayloadLine bytes={bytesOf(record)} size={payload_bytes} />}
        </p>
      )}
      {words && <p className={`line-clamp-2 ${topic ? "text-xs" : ""}`}>{visible(words)}</p>}
      {!words && !topic && typeof packet_id === "number" && <p>Packet {packet_id}</p>}
    </div>
  );
}
