import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { Cluster, ClusterRange } from "tessera-sdk";
import { searchLink, useFilter } from "../../../api/search";
import { formatBytes, formatCount, formatNumber } from "../../../format/numbers";
import { Status } from "../../../ui/Badge";
import { Details } from "../../../ui/Details";
import { Empty } from "../../../ui/Empty";
import { None } from "../../../ui/Facts";
import { Mono } from "../../../ui/Mono";
import { Section, Toolbar } from "../../../ui/Page";
import { SearchBox } from "../../../ui/SearchBox";
import { Stat, Stats } from "../../../ui/Stat";
import { type Column, Table } from "../../../ui/Table";
import { type Machine, nameOfNode } from "./machines";
import { titleOfStore } from "./stores";

/** A large cluster has thousands of ranges, and the filter finds any of them. */
const RANGES_SHOWN_MAX = 50;

function urgencyOf({ leader, is_placed }: ClusterRange): number {
  return !leader ? 2 : is_placed ? 0 : 1;
}

export function RangeState({ range }: { range: ClusterRange }): ReactNode {
  if (!range.leader) return <Status tone="bad">No leader</Status>;
  return range.is_placed ? <Status tone="good">In place</Status> : <Status tone="info">Moving</Status>;
}

/** Says how the ranges are. Their list, with its hexadecimal ids, is folded. */
export function Ranges({ cluster, machines }: { cluster: Cluster; machines: readonly Machine[] }): ReactNode {
  const { ranges, ranges_at_risk } = cluster;
  return (
    <Section title="Data ranges" description="Data is split into ranges, which are replicated across nodes.">
      <Stats>
        <Stat name="Ranges" value={formatNumber(ranges.length)} />
        <Stat
          name="At risk"
          value={ranges_at_risk == null ? undefined : formatNumber(ranges_at_risk)}
          note="Ranges with no spare replica"
        />
        <Stat name="Without leader" value={formatNumber(ranges.filter(({ leader }) => !leader).length)} />
        <Stat name="Moving" value={formatNumber(ranges.filter(({ is_placed }) => !is_placed).length)} />
      </Stats>
      <Details summary="All ranges">
        <RangeTable {...{ ranges, machines }} />
      </Details>
    </Section>
  );
}

function RangeTable({
  ranges,
  machines,
}: {
  ranges: readonly ClusterRange[];
  machines: readonly Machine[];
}): ReactNode {
  const [q, setQ] = useFilter("q");
  const leaderOf = ({ leader }: ClusterRange): string => (leader ? nameOfNode(leader, machines) : "");
  const text = q.trim().toLowerCase();
  const matches = ranges
    .filter((range) => `${range.id} ${titleOfStore(range.store)} ${leaderOf(range)}`.toLowerCase().includes(text))
    .sort((one, other) => urgencyOf(other) - urgencyOf(one));
  const columns: readonly Column<ClusterRange>[] = [
    { title: "Range", cell: ({ id }) => <Mono text={id} /> },
    { title: "Status", width: "w-36", cell: (range) => <RangeState range={range} /> },
    { title: "Contents", from: "md", cell: ({ store }) => titleOfStore(store) },
    { title: "Leader", from: "sm", cell: (range) => (range.leader ? <Mono text={leaderOf(range)} /> : <None />) },
    { title: "Voters", width: "w-20", isNumber: true, from: "lg", cell: ({ voters }) => voters.length },
    {
      title: "Size",
      width: "w-28",
      isNumber: true,
      from: "md",
      cell: ({ bytes }) => bytes != null && formatBytes(bytes),
    },
  ];
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <SearchBox label="Search by ID, contents or leader" value={q} onChange={setQ} />
        <p className="ml-auto text-muted">
          {matches.length > RANGES_SHOWN_MAX && `First ${RANGES_SHOWN_MAX} of `}
          {formatCount(matches.length, "range")}
        </p>
      </Toolbar>
      <Table
        label="Ranges"
        columns={columns}
        rows={matches.slice(0, RANGES_SHOWN_MAX)}
        rowKey={({ id }) => id}
        rowLink={({ id }) => searchLink({ range: id })}
        empty={
          <Empty icon={SearchX} title="No results">
            Change or clear the filter.
          </Empty>
        }
      />
    </div>
  );
}
