import type { ReactNode } from "react";
import type { Client, ClientPage } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { useList } from "../../../api/list";
import { Status } from "../../../ui/Badge";
import { ListTable } from "../../../ui/ListTable";
import { Mono } from "../../../ui/Mono";
import { NodesMissing } from "../../../ui/NodesMissing";
import { Section } from "../../../ui/Page";
import type { Column } from "../../../ui/Table";
import { Time } from "../../../ui/Time";

/** The list of credentials behind the panel has the parameter `cursor`. */
export const CLIENTS_CURSOR = "clients_cursor";

const COLUMNS: readonly Column<Client>[] = [
  { title: "Client ID", cell: ({ client_id }) => <Mono text={client_id} /> },
  {
    title: "Status",
    cell: ({ online }) => <Status tone={online ? "good" : "neutral"}>{online ? "Online" : "Offline"}</Status>,
    width: "w-24",
  },
  { title: "Since", cell: ({ since }) => <Time at={since} none="Unknown" />, width: "w-28" },
];

export function CredentialClients({ username }: { username: string }): ReactNode {
  const { id, slug } = useTenant();
  const list = useList<Client, ClientPage>(
    ["listClients", id, "of credential", username],
    (api, options) => api.listClients(id, { ...options, username }),
    { cursorParam: CLIENTS_CURSOR },
  );
  return (
    <Section title="Clients">
      <NodesMissing count={list.read.data?.nodes_missing} consequence="clients may be missing here" />
      <ListTable
        label="Clients"
        list={list}
        columns={COLUMNS}
        rowKey={({ client_id }) => client_id}
        rowLink={({ client_id }) => ({
          to: "/tenants/$tenant/client",
          params: { tenant: slug },
          search: { id: client_id },
        })}
        empty={<p className="px-4 py-3 text-muted">No connected clients or persistent sessions use this credential.</p>}
      />
    </Section>
  );
}
