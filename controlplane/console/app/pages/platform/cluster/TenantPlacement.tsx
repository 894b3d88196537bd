import type { ReactNode } from "react";
import type { TenantPlacement as Placement, TenantNode } from "tessera-sdk";
import { unlessMissing } from "../../../api/failure";
import { useRead } from "../../../api/read";
import { searchLink, useFilter } from "../../../api/search";
import { formatBytes, formatNumber } from "../../../format/numbers";
import { Status } from "../../../ui/Badge";
import { None } from "../../../ui/Facts";
import { Loaded } from "../../../ui/Loaded";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { Section, Toolbar } from "../../../ui/Page";
import { SearchBox } from "../../../ui/SearchBox";
import { type Column, Table } from "../../../ui/Table";
import { REFRESH_MS } from "./reads";
import { titleOfStore } from "./stores";

export function TenantPlacement(): ReactNode {
  const [typed, setTyped] = useFilter("tenant");
  const tenant = typed.trim();
  const read = useRead(
    ["getTenantPlacement", tenant],
    async (api, signal) => (await unlessMissing(api.getTenantPlacement(tenant, { signal })))?.data ?? null,
    { refreshMs: REFRESH_MS, enabled: NAME.test(tenant) },
  );
  const unknown = <Notice>Tenant not found.</Notice>;
  return (
    <Section title="Tenant placement" description="See which nodes host a tenant, and its load on each.">
      <Toolbar>
        <SearchBox label="Tenant name or ID" value={typed} onChange={setTyped} />
      </Toolbar>
      {NAME.test(tenant) ? (
        <Loaded read={read}>{(placement) => (placement ? <Nodes placement={placement} /> : unknown)}</Loaded>
      ) : (
        tenant !== "" && unknown
      )}
    </Section>
  );
}

/** Other text names no tenant, and some of it cannot be part of a path. */
const NAME = /^[\w-]+$/;

function NodeRole({ node }: { node: TenantNode }): ReactNode {
  if (!node.is_reachable) return <Status tone="bad">Down</Status>;
  return node.serves_devices ? (
    <Status tone="good">Serves devices</Status>
  ) : (
    <Status tone="neutral">Storage only</Status>
  );
}

function Nodes({ placement: { nodes, ranges } }: { placement: Placement }): ReactNode {
  const storesOf = ({ node }: TenantNode): ReactNode => {
    const own = ranges.filter(({ voters, learners }) => voters.includes(node) || learners.includes(node));
    return [...new Set(own.map(({ store }) => titleOfStore(store)))].join(", ") || <None />;
  };
  const figure = (
    title: string,
    from: Column<TenantNode>["from"],
    show: (node: TenantNode) => string,
  ): Column<TenantNode> => ({
    title,
    width: "w-28",
    isNumber: true,
    from,
    cell: (node) => (node.is_reachable ? show(node) : <None>–</None>),
  });
  const columns: readonly Column<TenantNode>[] = [
    { title: "Node", width: "w-44", cell: ({ address }) => <Mono text={address} /> },
    { title: "Status", width: "w-36", cell: (node) => <NodeRole node={node} /> },
    { title: "Contents", from: "lg", cell: storesOf },
    figure("Connections", "sm", ({ connections }) => formatNumber(connections)),
    figure(
      "In/s, out/s",
      "md",
      (node) => `${formatNumber(node.received_per_second)}, ${formatNumber(node.delivered_per_second)}`,
    ),
    figure("Stored", "md", (node) => formatBytes(node.queued_bytes + node.retained_bytes)),
  ];
  return (
    <Table
      label="Nodes of the tenant"
      columns={columns}
      rows={nodes}
      rowKey={({ node }) => node}
      rowLink={({ node }) => searchLink({ node })}
      empty={<Notice tone="warn">None of this tenant's nodes are responding.</Notice>}
    />
  );
}
