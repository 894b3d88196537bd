import { Plus, Rss } from "lucide-react";
import type { ReactNode } from "react";
import type { Client, ClientSubscription } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useSearchParam } from "../../api/search";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { useDraft } from "../../ui/draft";
import { Empty } from "../../ui/Empty";
import { Form } from "../../ui/Form";
import { SelectField, TextField } from "../../ui/fields";
import { ListTable } from "../../ui/ListTable";
import { Dialog } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Card } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { QOS_CHOICES } from "./fields";
import { REFRESH_MS } from "./reads";
import { TabIntro } from "./TabIntro";

const COLUMNS: readonly Column<ClientSubscription>[] = [
  { title: "Topic filter", cell: ({ filter }) => <Copyable text={filter} /> },
  { title: "QoS", width: "w-16", isNumber: true, cell: ({ qos }) => qos },
];

export function Subscriptions({ client }: { client: Client | null }): ReactNode {
  if (client) return <SubscriptionList client={client} />;
  return (
    <Card>
      <Empty icon={Rss} title="It has no subscriptions">
        Subscriptions end with the connection, unless the device asks for a stored session.
      </Empty>
    </Card>
  );
}

function SubscriptionList({ client: { client_id: clientId, online } }: { client: Client }): ReactNode {
  const tenant = useTenant();
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(
    ["listSubscriptionsByQuery", tenant.id, clientId],
    (api, options) => api.listSubscriptionsByQuery(tenant.id, clientId, options),
    { refreshMs: REFRESH_MS },
  );
  const actions: Column<ClientSubscription> = {
    title: "Actions",
    width: "w-24",
    isActions: true,
    cell: ({ filter }) => <RemoveButton clientId={clientId} filter={filter} />,
  };
  const add = online && (
    <ButtonLink icon={Plus} needs="credentials:write" link={searchLink({ new: "" })}>
      Add subscription
    </ButtonLink>
  );
  return (
    <div className="flex flex-col gap-3">
      <TabIntro action={add}>
        The client gets the messages whose topics match these filters.
        {!online && " They can be changed only while it is connected."}
      </TabIntro>
      <ListTable
        label="Subscriptions"
        list={list}
        columns={online ? [...COLUMNS, actions] : COLUMNS}
        rowKey={({ filter }) => filter}
        empty={
          <Empty icon={Rss} title="It has no subscriptions">
            It gets no messages until the device subscribes, or you add a subscription for it.
          </Empty>
        }
      />
      {isNew !== undefined && <NewSubscriptionDialog clientId={clientId} onClose={() => setIsNew(undefined)} />}
    </div>
  );
}

function RemoveButton({ clientId, filter }: { clientId: string; filter: string }): ReactNode {
  const tenant = useTenant();
  return (
    <ConfirmButton
      label="Remove"
      title="Remove this subscription?"
      variant="quiet"
      isSmall
      needs="credentials:write"
      send={(api) => api.deleteSubscriptionByQuery(tenant.id, clientId, filter)}
      done="The subscription is removed."
    >
      <p>
        The client gets no more messages through <Mono text={filter} wraps />. The device is not told.
      </p>
    </ConfirmButton>
  );
}

function NewSubscriptionDialog({ clientId, onClose }: { clientId: string; onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const [{ filter, qos }, bind] = useDraft({ filter: "", qos: "1" });
  return (
    <Dialog title="Add a subscription" onClose={onClose}>
      <Form
        submit="Add"
        needs="credentials:write"
        send={(api) => api.putSubscriptionByQuery(tenant.id, clientId, filter, { qos: Number(qos) })}
        done="The client is subscribed."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label="Topic filter"
          hint="It is as if the device had subscribed, so its policy must allow the filter."
          placeholder="commands/#"
          isMono
          {...bind("filter")}
        />
        <SelectField label="Highest QoS" choices={QOS_CHOICES} {...bind("qos")} />
      </Form>
    </Dialog>
  );
}
