import { Link } from "@tanstack/react-router";
import { Cpu } from "lucide-react";
import type { ReactNode } from "react";
import type { Client, ClientPage } from "tessera-sdk";
import type { Read } from "../../api/read";
import { useFilter } from "../../api/search";
import { formatCount, formatNumber } from "../../format/numbers";
import { formatTimeOfDay, timeZoneName } from "../../format/time";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { NodesMissing } from "../../ui/NodesMissing";
import { Notice } from "../../ui/Notice";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Segments } from "../../ui/Segments";
import type { Column } from "../../ui/Table";
import { useTenantLink } from "./links";
import { CLIENT_COLUMNS, StateFilter, useOnlineFilter } from "./lists";
import { useClientList } from "./useClientList";

const COLUMNS: readonly Column<Client>[] = [
  ...CLIENT_COLUMNS,
  { title: "IP address", width: "w-36", from: "lg", cell: ({ address }) => address && <Mono text={address} /> },
  { title: "Subscriptions", width: "w-28", from: "lg", isNumber: true, cell: (client) => count(client.subscriptions) },
  { title: "Queued", width: "w-20", isNumber: true, cell: (client) => count(client.queued_messages) },
];

function count(value: number): ReactNode {
  return value === 0 ? <None>0</None> : formatNumber(value);
}

const ORDERS = [
  { value: "", label: "Client ID" },
  { value: "longest_queue", label: "Longest queue" },
];

/** The clients that the nodes know: those that are connected, and those with a persistent session. */
export function CurrentClients(): ReactNode {
  const linkTo = useTenantLink();
  const [text, setText] = useFilter("q");
  const [order, setOrder] = useFilter("sort");
  const online = useOnlineFilter();
  const sort = order === "longest_queue" ? order : "natural";
  const { list, limitation } = useClientList({ text, sort, online });
  const isFiltered = text !== "" || online !== undefined;
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <SearchBox
          label={limitation ? "Client ID starts with" : "Client ID or username"}
          value={text}
          onChange={setText}
        />
        {!limitation && (
          <div className="flex items-center gap-2 sm:ml-2">
            <span aria-hidden className="text-muted text-xs">
              Sort by
            </span>
            <Segments label="Sort by" choices={ORDERS} value={order} onChange={setOrder} />
          </div>
        )}
        <StateFilter />
      </Toolbar>
      {limitation ? <Notice>{limitation}</Notice> : <Total read={list.read} />}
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
      {text !== "" && list.read.isSuccess && !list.read.data?.data.length && (
        <p className="text-muted">
          Offline clients without a persistent session are not listed.{" "}
          <Link {...linkTo("client", { id: text })} className="link">
            Look up <Mono text={text} wraps />
          </Link>
        </p>
      )}
    </div>
  );
}

/** The broker reuses a long list for some seconds, so its time is shown. */
function Total({ read }: { read: Read<ClientPage> }): ReactNode {
  const page = read.isSuccess && !read.isPlaceholderData ? read.data : undefined;
  return (
    <p className="flex min-h-5 items-baseline justify-between gap-4">
      <span className="font-medium">{page?.total !== undefined && formatCount(page.total, "client")}</span>
      <span className="text-muted text-xs">
        {page?.as_of && `As of ${formatTimeOfDay(page.as_of)} ${timeZoneName()}`}
      </span>
    </p>
  );
}

function NoClients(): ReactNode {
  const linkTo = useTenantLink();
  const actions = (
    <>
      <ButtonLink variant="primary" needs="credentials:write" link={linkTo("start")}>
        Connect device
      </ButtonLink>
      <ButtonLink link={linkTo("refusals")}>Refused connections</ButtonLink>
    </>
  );
  return (
    <Empty icon={Cpu} title="No clients" action={actions}>
      Devices appear here when they connect. If one is missing, check the refused connections.
    </Empty>
  );
}
