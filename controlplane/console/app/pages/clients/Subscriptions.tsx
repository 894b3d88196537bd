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
      <Empty icon={Rss} title="No subscriptions">
        Subscriptions end on disconnect unless the device uses a persistent session.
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
        The client receives messages that match these topic filters.
        {!online && " You can edit them while it is online."}
      </TabIntro>
      <ListTable
        label="Subscriptions"
        list={list}
        columns={online ? [...COLUMNS, actions] : COLUMNS}
        rowKey={({ filter }) => filter}
        empty={
          <Empty icon={Rss} title="No subscriptions">
            The client receives no messages until it subscribes or you add a subscription.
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
      done="Subscription removed."
    >
      <p>
        The client stops receiving messages for <Mono text={filter} wraps />. The device is not notified.
      </p>
    </ConfirmButton>
  );
}

function NewSubscriptionDialog({ clientId, onClose }: { clientId: string; onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const [{ filter, qos }, bind] = useDraft({ filter: "", qos: "1" });
  return (
    <Dialog title="Add subscription" onClose={onClose}>
      <Form
        submit="Add"
        needs="credentials:write"
        send={(api) => api.putSubscriptionByQuery(tenant.id, clientId, filter, { qos: Number(qos) })}
        done="Subscription added."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label="Topic filter"
          hint="The client's policy must allow this topic filter."
          placeholder="commands/#"
          isMono
          {...bind("filter")}
        />
        <SelectField label="Maximum QoS" choices={QOS_CHOICES} {...bind("qos")} />
      </Form>
    </Dialog>
  );
}
