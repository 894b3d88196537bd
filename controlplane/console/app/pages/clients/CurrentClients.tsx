import { Link } from "@tanstack/react-router";
import { Cpu } from "lucide-react";
import type { ReactNode } from "react";
import type { Client } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { useFilter } from "../../api/search";
import { formatNumber } from "../../format/numbers";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { NodesMissing } from "../../ui/NodesMissing";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import type { Column } from "../../ui/Table";
import { useTenantLink } from "./links";
import { CLIENT_COLUMNS, refreshMsOf, StateFilter, useOnlineFilter } from "./lists";

const COLUMNS: readonly Column<Client>[] = [
  ...CLIENT_COLUMNS,
  { title: "Address", width: "w-36", from: "lg", cell: ({ address }) => address && <Mono text={address} /> },
  { title: "Subscriptions", width: "w-28", from: "lg", isNumber: true, cell: (client) => count(client.subscriptions) },
  { title: "Queued", width: "w-22", from: "sm", isNumber: true, cell: (client) => count(client.queued_messages) },
];

function count(value: number): ReactNode {
  return value === 0 ? <None>0</None> : formatNumber(value);
}

/** The clients that the nodes know: those that are connected, and those with a stored session. */
export function CurrentClients(): ReactNode {
  const tenant = useTenant();
  const linkTo = useTenantLink();
  const [prefix, setPrefix] = useFilter("prefix");
  const [username, setUsername] = useFilter("username");
  const filter = { prefix: prefix || undefined, username: username || undefined, online: useOnlineFilter() };
  const isFiltered = Object.values(filter).some((value) => value !== undefined);
  const list = useList(
    ["listClients", tenant.id, filter],
    (api, options) => api.listClients(tenant.id, { ...options, ...filter }),
    { refreshMs: refreshMsOf(isFiltered) },
  );
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <SearchBox label="Identifier begins with" value={prefix} onChange={setPrefix} />
        <SearchBox label="User name is" value={username} onChange={setUsername} />
        <StateFilter />
      </Toolbar>
      <NodesMissing count={list.read.data?.nodes_missing} consequence="clients may be missing here" />
      <ListTable
        label="Clients"
        list={list}
        isFiltered={isFiltered}
        columns={COLUMNS}
        rowKey={(client) => client.client_id}
        rowLink={(client) => linkTo("client", { id: client.client_id })}
        empty={<NoClients />}
      />
      {prefix !== "" && !list.read.isPending && !list.read.data?.data.length && (
        <p className="text-muted">
          A client that is offline without a stored session is not listed here.{" "}
          <Link {...linkTo("client", { id: prefix })} className="link">
            Look up <Mono text={prefix} wraps />
          </Link>
        </p>
      )}
    </div>
  );
}

function NoClients(): ReactNode {
  const linkTo = useTenantLink();
  const actions = (
    <>
      <ButtonLink variant="primary" needs="credentials:write" link={linkTo("start")}>
        Connect a device
      </ButtonLink>
      <ButtonLink link={linkTo("refusals")}>Refused connections</ButtonLink>
    </>
  );
  return (
    <Empty icon={Cpu} title="No client is connected" action={actions}>
      A device appears here as soon as it logs in. If you expect one, see whether it was refused.
    </Empty>
  );
}
