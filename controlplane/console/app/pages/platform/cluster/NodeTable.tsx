import { Server } from "lucide-react";
import type { ReactNode } from "react";
import type { ClusterMember } from "tessera-sdk";
import { searchLink } from "../../../api/search";
import { formatCount, formatNumber } from "../../../format/numbers";
import { visible } from "../../../format/text";
import { Empty } from "../../../ui/Empty";
import { Skeleton } from "../../../ui/Loaded";
import { Mono } from "../../../ui/Mono";
import { type Column, Table } from "../../../ui/Table";
import type { Machine } from "./machines";
import { Answered, AppliedRevision, Disk, NodeState } from "./nodeFacts";

export interface NodesProps {
  machines: readonly Machine[];
  /** The revision of the configuration that every live node should have. */
  revision: number | undefined;
  isReading: boolean;
}

function answered(show: (member: ClusterMember) => ReactNode): Column<Machine>["cell"] {
  return (machine) => <Answered {...{ machine, show }} />;
}

export function NodeTable({ machines, revision, isReading }: NodesProps): ReactNode {
  const columns: readonly Column<Machine>[] = [
    { title: "Node", cell: ({ name }) => <Mono text={name} /> },
    { title: "State", width: "w-36", cell: (machine) => <NodeState machine={machine} /> },
    { title: "Version", width: "w-36", from: "lg", cell: answered(({ version }) => visible(version)) },
    { title: "Disk", width: "w-26", from: "md", cell: answered(({ disk }) => <Disk state={disk} />) },
    {
      title: "Connections",
      width: "w-28",
      isNumber: true,
      from: "sm",
      cell: answered(({ connections }) => formatNumber(connections)),
    },
    {
      title: "Lag",
      width: "w-28",
      isNumber: true,
      from: "md",
      cell: answered(({ entries_behind }) => formatCount(entries_behind, "entry", "entries")),
    },
    {
      title: "Applied revision",
      width: "w-36",
      isNumber: true,
      from: "lg",
      cell: (machine) => <AppliedRevision {...{ machine, revision }} />,
    },
  ];
  return (
    <Table
      label="Nodes"
      columns={columns}
      rows={machines}
      rowKey={({ id }) => id}
      rowLink={({ id }) => searchLink({ node: id })}
      empty={
        isReading ? (
          <Skeleton className="m-4 h-22" />
        ) : (
          <Empty icon={Server} title="No node is known">
            A node is listed here once it has reached the control plane.
          </Empty>
        )
      }
    />
  );
}
