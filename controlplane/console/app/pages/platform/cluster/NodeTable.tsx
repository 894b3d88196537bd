import { Server } from "lucide-react";
import type { ReactNode } from "react";
import { searchLink } from "../../../api/search";
import { formatNumber } from "../../../format/numbers";
import { visible } from "../../../format/text";
import { Empty } from "../../../ui/Empty";
import { Skeleton } from "../../../ui/Loaded";
import { Mono } from "../../../ui/Mono";
import { type Column, Table } from "../../../ui/Table";
import { answerOf, type Machine } from "./machines";
import { Answered, NodeState } from "./nodeFacts";
import { RESOURCES, ResourceMeter } from "./resources";

export interface NodesProps {
  machines: readonly Machine[];
  /** The revision of the configuration that every live node should have. */
  revision: number | undefined;
  isReading: boolean;
}

const COLUMNS: readonly Column<Machine>[] = [
  {
    title: "Node",
    cell: (machine) => (
      <>
        <Mono text={machine.name} />
        <span className="block truncate font-normal text-muted text-xs">
          {visible(answerOf(machine)?.version ?? "")}
        </span>
      </>
    ),
  },
  { title: "Status", width: "w-36", cell: (machine) => <NodeState machine={machine} /> },
  ...RESOURCES.map(
    (resource): Column<Machine> => ({
      title: resource.title,
      from: "md",
      cell: (machine) => <ResourceMeter {...{ machine, resource }} />,
    }),
  ),
];

/** Only the members of a cluster tell it. */
const CONNECTIONS: Column<Machine> = {
  title: "Connections",
  width: "w-28",
  isNumber: true,
  from: "sm",
  cell: (machine) => <Answered machine={machine} show={({ connections }) => formatNumber(connections)} />,
};

export function NodeTable({ machines, isReading }: Omit<NodesProps, "revision">): ReactNode {
  const columns = machines.some(({ member }) => member) ? [...COLUMNS, CONNECTIONS] : COLUMNS;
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
          <Empty icon={Server} title="No nodes">
            Nodes appear here when they connect to the control plane.
          </Empty>
        )
      }
    />
  );
}
