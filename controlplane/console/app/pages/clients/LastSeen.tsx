import { History, SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { ClientPresence } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { useFilter } from "../../api/search";
import { sentence } from "../../format/text";
import { EventLogOff, hasEventLog } from "../../parts/events/EventLogOff";
import { disconnectCause } from "../../parts/events/sentences";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable, ReadTable } from "../../ui/ListTable";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import type { Column, TableProps } from "../../ui/Table";
import { useTenantLink } from "./links";
import { CLIENT_COLUMNS, refreshMsOf, StateFilter, useOnlineFilter } from "./lists";
import { usePresence } from "./reads";

const COLUMNS: readonly Column<ClientPresence>[] = [
  ...CLIENT_COLUMNS,
  {
    title: "Disconnect reason",
    width: "w-1/3",
    from: "lg",
    cell: ({ cause }) => cause && <None>{sentence(disconnectCause(cause))}</None>,
  },
];

interface Props {
  table: TableProps<ClientPresence>;
  online: boolean | undefined;
}

/** The clients that the event log knows, also those that have left nothing on the nodes. */
export function LastSeen(): ReactNode {
  const tenant = useTenant();
  const linkTo = useTenantLink();
  const [clientId, setClientId] = useFilter("client_id");
  const online = useOnlineFilter();
  if (!hasEventLog(tenant)) return <EventLogOff />;
  const table: Props["table"] = {
    label: "Last seen",
    columns: COLUMNS,
    rowKey: (client) => client.client_id,
    rowLink: (client) => linkTo("client", { id: client.client_id }),
  };
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <SearchBox label="Exact client ID" value={clientId} onChange={setClientId} />
        <StateFilter />
      </Toolbar>
      {clientId === "" ? <AllSeen {...{ table, online }} /> : <OneSeen {...{ table, online, clientId }} />}
    </div>
  );
}

function AllSeen({ table, online }: Props): ReactNode {
  const tenant = useTenant();
  const isFiltered = online !== undefined;
  const list = useList(
    ["listPresence", tenant.id, online],
    (api, options) => api.listPresence(tenant.id, { ...options, online }),
    { refreshMs: refreshMsOf(isFiltered) },
  );
  const empty = (
    <Empty icon={History} title="No clients seen yet">
      Clients appear here when they connect while the event log is on.
    </Empty>
  );
  return <ListTable {...table} list={list} isFiltered={isFiltered} empty={empty} />;
}

function OneSeen({ table, online, clientId }: Props & { clientId: string }): ReactNode {
  const read = usePresence(clientId);
  const empty = (
    <Empty icon={SearchX} title="No results">
      Enter the full client ID, or clear the filter.
    </Empty>
  );
  const rows = (seen: ClientPresence | null): ClientPresence[] =>
    seen && (online === undefined || seen.online === online) ? [seen] : [];
  return <ReadTable {...table} read={read} rows={rows} empty={empty} />;
}
