import type { ReactNode } from "react";
import type { DropCount } from "tessera-sdk";
import type { Read } from "../../api/read";
import { formatNumber } from "../../format/numbers";
import { sentence, titleOf } from "../../format/text";
import { DROP_KINDS } from "../../parts/drops/kinds";
import { ReadTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Prose } from "../../ui/Prose";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { ClientLink } from "./DropTable";

const FIGURES: readonly Column<DropCount>[] = [
  { title: "Count", width: "w-26", isNumber: true, cell: ({ count }) => formatNumber(count) },
  { title: "First seen", width: "w-28", from: "md", cell: ({ first_at }) => <Time at={first_at} /> },
  { title: "Last seen", width: "w-28", from: "sm", cell: ({ last_at }) => <Time at={last_at} /> },
];

interface Props {
  label: string;
  read: Read<{ drops: readonly DropCount[] }>;
  namesClients?: boolean;
}

export function DropCounts({ label, read, namesClients = false }: Props): ReactNode {
  return (
    <ReadTable
      label={label}
      read={read}
      rows={({ drops }) => drops}
      columns={[{ title: "Reason", wraps: true, cell: (drop) => <Reason {...{ drop, namesClients }} /> }, ...FIGURES]}
      rowKey={({ kind, reason, client_id }) => JSON.stringify([kind, reason, namesClients && client_id])}
      empty={<p className="px-4 py-6 text-center text-muted">No denials or drops recorded.</p>}
    />
  );
}

function Reason({ drop, namesClients }: { drop: DropCount; namesClients: boolean }): ReactNode {
  return (
    <>
      {DROP_KINDS.find(({ kind }) => kind === drop.kind)?.title ?? titleOf(drop.kind)}
      {namesClients && drop.client_id && (
        <>
          {" "}
          for <ClientLink id={drop.client_id} />
        </>
      )}
      <p className="text-muted text-xs">
        <Prose text={sentence(drop.detail)} />
        {drop.topic && (
          <>
            {" "}
            Last topic: <Mono text={drop.topic} wraps />
          </>
        )}
      </p>
    </>
  );
}
