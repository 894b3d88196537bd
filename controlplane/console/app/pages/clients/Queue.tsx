import { Inbox, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import type { Client, QueuedMessage } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { useOpenRow } from "../../api/openRow";
import { searchLink } from "../../api/search";
import { showToast } from "../../api/toasts";
import { formatBytes, formatCount } from "../../format/numbers";
import { dropInSteps } from "../../parts/message/dropQueued";
import { PropertyFacts } from "../../parts/message/PropertyFacts";
import { propertiesOfStored } from "../../parts/message/stored";
import { bytesOf } from "../../parts/payload/bytes";
import { PayloadLine } from "../../parts/payload/Payload";
import { StoredPayload } from "../../parts/payload/StoredPayload";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Empty } from "../../ui/Empty";
import { Fact, Facts } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Card, Section } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { nameToType } from "./names";
import { REFRESH_MS } from "./reads";
import { TabIntro } from "./TabIntro";

const COLUMNS: readonly Column<QueuedMessage>[] = [
  { title: "Topic", cell: ({ topic }) => <Mono text={topic} /> },
  { title: "Payload", cell: (message) => <PayloadLine bytes={bytesOf(message)} size={message.size} /> },
  { title: "Size", width: "w-22", from: "md", isNumber: true, cell: ({ size }) => formatBytes(size) },
  { title: "QoS", width: "w-14", from: "md", isNumber: true, cell: ({ qos }) => qos },
  { title: "Queued", width: "w-28", from: "sm", cell: ({ stored_at }) => <Time at={stored_at} /> },
  { title: "Expires", width: "w-28", from: "lg", cell: ({ expires_at }) => <Time at={expires_at} /> },
];

export function Queue({ client }: { client: Client | null }): ReactNode {
  if (client && client.session_expiry_seconds > 0) return <QueuedMessages client={client} />;
  return (
    <Card>
      <Empty icon={Inbox} title="No queue">
        Offline messages require a persistent session. Set a Session Expiry Interval in MQTT 5, or turn off Clean
        Session in MQTT 3.
      </Empty>
    </Card>
  );
}

function QueuedMessages({ client: { client_id: clientId } }: { client: Client }): ReactNode {
  const tenant = useTenant();
  const list = useList(
    ["listQueuedMessagesByQuery", tenant.id, clientId],
    (api, options) => api.listQueuedMessagesByQuery(tenant.id, clientId, options),
    { refreshMs: REFRESH_MS },
  );
  const messages = list.read.data?.data ?? [];
  const { row: message, close } = useOpenRow("message", messages, ({ sequence }) => String(sequence));
  return (
    <div className="flex flex-col gap-3">
      <TabIntro action={messages.length > 0 && <DropButton clientId={clientId} />}>
        Messages stay queued until the client acknowledges them. Oldest first.
      </TabIntro>
      <ListTable
        label="Queue"
        list={list}
        columns={COLUMNS}
        rowKey={({ sequence }) => sequence}
        rowLink={({ sequence }) => searchLink({ message: String(sequence) })}
        empty={
          <Empty icon={Inbox} title="The queue is empty">
            QoS 1 and 2 messages are queued here while the client is offline.
          </Empty>
        }
      />
      {message && (
        <Panel kind="Queued message" title={message.topic} onClose={close}>
          <QueuedFacts message={message} />
          <Section title="Payload">
            <StoredPayload
              readKey={["getQueuedMessageByQuery", tenant.id, clientId, message.sequence, message.version]}
              listed={message}
              readPart={(api, offset) => api.getQueuedMessageByQuery(tenant.id, clientId, message.sequence, { offset })}
            />
          </Section>
          <div>
            <DropButton clientId={clientId} through={message.sequence} onDone={close} />
          </div>
        </Panel>
      )}
    </div>
  );
}

function QueuedFacts({ message }: { message: QueuedMessage }): ReactNode {
  return (
    <Facts>
      <Fact name="Queued">
        <Time at={message.stored_at} />
      </Fact>
      <Fact name="Expires">
        <Time at={message.expires_at} />
      </Fact>
      <Fact name="QoS">{message.qos}</Fact>
      <PropertyFacts properties={propertiesOfStored(message)} />
      {message.properties_omitted && <Fact name="Properties">Too large to display</Fact>}
    </Facts>
  );
}

interface DropProps {
  clientId: string;
  /** The sequence number of the last message to drop. Without it, all are dropped. */
  through?: number;
  onDone?: () => void;
}

function DropButton({ clientId, through, onDone }: DropProps): ReactNode {
  const tenant = useTenant();
  const isAll = through === undefined;
  return (
    <ConfirmButton
      label={isAll ? "Drop all" : "Drop up to here"}
      title={isAll ? "Drop all queued messages?" : "Drop this message and all older ones?"}
      icon={Trash2}
      needs="messages:write"
      name={nameToType(clientId, "drop")}
      send={(api) => dropInSteps(() => api.dropQueuedMessagesByQuery(tenant.id, clientId, { through }))}
      onDone={(count) => {
        showToast("good", `${formatCount(count, "message")} dropped.`);
        onDone?.();
      }}
    >
      They will not be delivered unless they are already in flight. The session and its subscriptions are kept.
    </ConfirmButton>
  );
}
