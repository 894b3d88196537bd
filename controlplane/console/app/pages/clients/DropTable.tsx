import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { RecentDrop } from "tessera-sdk";
import { sentence } from "../../format/text";
import { None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { Prose } from "../../ui/Prose";
import { type Column, Table } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { useTenantLink } from "./links";

/** Two drops may be equal in all else. */
type NumberedDrop = RecentDrop & { position: number };

const COLUMNS: readonly Column<NumberedDrop>[] = [
  { title: "Time", width: "w-28", cell: ({ at }) => <Time at={at} /> },
  {
    title: "Topic",
    width: "w-1/3",
    from: "sm",
    cell: ({ topic }) => (topic ? <Mono text={topic} /> : <None>Unknown</None>),
  },
  {
    title: "Reason",
    wraps: true,
    cell: ({ refused, client_id, detail }) => (
      <>
        {refused ? "Publish denied for " : "Message dropped for "}
        {client_id ? <ClientLink id={client_id} /> : "a client"}
        <p className="text-muted text-xs">
          <Prose text={sentence(detail)} />
        </p>
      </>
    ),
  },
];

export function DropTable({ drops }: { drops: readonly RecentDrop[] }): ReactNode {
  return (
    <Table
      label="Recent drops"
      columns={COLUMNS}
      rows={drops.map((drop, position) => ({ ...drop, position }))}
      rowKey={({ position }) => position}
      empty={<p className="px-4 py-6 text-center text-muted">No recent drops.</p>}
    />
  );
}

export function ClientLink({ id }: { id: string }): ReactNode {
  const linkTo = useTenantLink();
  return (
    <Link {...linkTo("client", { id })} className="link">
      <Mono text={id} wraps />
    </Link>
  );
}
