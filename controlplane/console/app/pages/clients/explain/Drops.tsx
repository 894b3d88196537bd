import type { ReactNode } from "react";
import type { DeliveryQuestion, RecentDrop } from "tessera-sdk";
import { useFilter } from "../../../api/search";
import { sentence } from "../../../format/text";
import { None } from "../../../ui/Facts";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { Segments } from "../../../ui/Segments";
import { type Column, Table } from "../../../ui/Table";
import { Time } from "../../../ui/Time";

/** Two drops may be equal in all else. */
type NumberedDrop = RecentDrop & { position: number };

const SCOPES = [
  { value: "", label: "This client or topic" },
  { value: "all", label: "Whole tenant" },
];

const COLUMNS: readonly Column<NumberedDrop>[] = [
  { title: "Time", width: "w-28", cell: ({ at }) => <Time at={at} /> },
  {
    title: "Topic",
    width: "w-1/3",
    from: "sm",
    cell: ({ topic }) => (topic ? <Mono text={topic} /> : <None>Not known</None>),
  },
  {
    title: "What happened",
    wraps: true,
    cell: ({ refused, client_id, detail }) => (
      <>
        {refused ? "Refused from " : "Dropped for "}
        {client_id ? <Mono text={client_id} wraps /> : "a client"}
        <p className="text-muted text-xs">
          <Prose text={sentence(detail)} />
        </p>
      </>
    ),
  },
];

export function Drops({ question, drops }: { question: DeliveryQuestion; drops: readonly RecentDrop[] }): ReactNode {
  const [scope, setScope] = useFilter("drops");
  const rows = drops
    .map((drop, position) => ({ ...drop, position }))
    .filter(({ client_id, topic }) => scope === "all" || client_id === question.client_id || topic === question.topic);
  return (
    <Section
      title="Recent drops"
      description="A sample of the messages that were refused or dropped."
      actions={<Segments label="Drops to show" choices={SCOPES} value={scope} onChange={setScope} />}
    >
      <Table
        label="Recent drops"
        columns={COLUMNS}
        rows={rows}
        rowKey={({ position }) => position}
        empty={<p className="px-4 py-6 text-center text-muted">The nodes remember none.</p>}
      />
    </Section>
  );
}
