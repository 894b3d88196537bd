import type { ReactNode } from "react";
import { useFilter } from "../../api/search";
import { isInnerConnection } from "../../parts/mqtt/clients";
import { Badge, Status } from "../../ui/Badge";
import { Mono } from "../../ui/Mono";
import { Segments } from "../../ui/Segments";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";

const STATES = [
  { value: "", label: "All" },
  { value: "online", label: "Online" },
  { value: "offline", label: "Offline" },
];

/** What the nodes and the event log both know of a client. */
interface Listed {
  client_id: string;
  online: boolean;
  since?: string | null;
  username?: string | null;
}

/** The first columns of both lists of clients. */
export const CLIENT_COLUMNS: readonly Column<Listed>[] = [
  { title: "Client ID", cell: ({ client_id }) => <ClientName id={client_id} /> },
  { title: "Status", width: "w-24", cell: ({ online }) => <OnlineStatus isOnline={online} /> },
  { title: "Since", width: "w-28", from: "sm", cell: ({ since }) => <Time at={since} none="Unknown" /> },
  { title: "Username", width: "w-[17%]", from: "md", cell: ({ username }) => username && <Mono text={username} /> },
];

export function OnlineStatus({ isOnline }: { isOnline: boolean }): ReactNode {
  return <Status tone={isOnline ? "good" : "neutral"}>{isOnline ? "Online" : "Offline"}</Status>;
}

/** A filter can make the nodes examine all clients, so a filtered list is read less often. */
export function refreshMsOf(isFiltered: boolean): number {
  return isFiltered ? 30_000 : 5_000;
}

/** What `StateFilter` has chosen, as the API's parameter `online`. */
export function useOnlineFilter(): boolean | undefined {
  const [state] = useFilter("state");
  return state === "" ? undefined : state === "online";
}

export function StateFilter(): ReactNode {
  const [state, setState] = useFilter("state");
  return (
    <div className="sm:ml-auto">
      <Segments label="Status" choices={STATES} value={state} onChange={setState} />
    </div>
  );
}

function ClientName({ id }: { id: string }): ReactNode {
  return isInnerConnection(id) ? <Badge>HTTP API</Badge> : <Mono text={id} />;
}
