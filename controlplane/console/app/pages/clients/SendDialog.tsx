import { type ReactNode, useState } from "react";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { showToast } from "../../api/toasts";
import { ButtonLink } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox, SelectField, TextArea } from "../../ui/fields";
import { Skeleton } from "../../ui/Loaded";
import { Dialog } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { QOS_CHOICES, SuggestingField } from "./fields";
import { useTenantLink } from "./links";
import { topicMatching } from "./names";

const SUGGESTIONS_MAX = 20;

/** Over HTTP, QoS 2 needs a key that the sender keeps for its repetitions. */
const QOS_OVER_HTTP = QOS_CHOICES.filter(({ value }) => value !== "2");

interface Props {
  clientId: string;
  onClose: () => void;
}

export function SendDialog({ clientId, onClose }: Props): ReactNode {
  const tenant = useTenant();
  const read = useRead(
    ["listSubscriptionsByQuery", tenant.id, { topicsOf: clientId }],
    async (api, signal) => {
      const { data } = await api
        .listSubscriptionsByQuery(tenant.id, clientId, { limit: SUGGESTIONS_MAX, signal })
        .page();
      return [...new Set(data.map(({ filter }) => topicMatching(filter)))];
    },
    { isKept: false },
  );
  return (
    <Dialog title="Send message" onClose={onClose}>
      {read.isFetched ? (
        <SendForm {...{ clientId, onClose }} topics={read.data ?? []} />
      ) : (
        <Skeleton className="h-96" />
      )}
    </Dialog>
  );
}

function SendForm({ clientId, topics, onClose }: Props & { topics: readonly string[] }): ReactNode {
  const tenant = useTenant();
  const linkTo = useTenantLink();
  const [draft, bind] = useDraft({ topic: topics[0] ?? "", payload: "", qos: "1", retain: false });
  const [unheardTopic, setUnheardTopic] = useState<string>();
  const finish = (outcome: string): void => {
    if (outcome === "no_receivers") {
      setUnheardTopic(draft.topic);
    } else {
      showToast("good", "Message published.");
      onClose();
    }
  };
  const why = (
    <ButtonLink isSmall link={linkTo("client", { id: clientId, tab: "explain", topic: unheardTopic })}>
      Why not delivered?
    </ButtonLink>
  );
  return (
    <Form
      submit="Send"
      needs="messages:write"
      send={(api) => api.publishMessage(tenant.id, { ...draft, qos: Number(draft.qos) })}
      onDone={({ data }) => finish(data.outcome)}
      onCancel={onClose}
    >
      <SuggestingField
        label="Topic"
        hint="All subscribers to this topic receive the message, not just this client."
        suggestions={topics}
        {...bind("topic")}
      />
      <TextArea label="Payload" isOptional isMono autoFocus {...bind("payload")} />
      <SelectField label="QoS" choices={QOS_OVER_HTTP} {...bind("qos")} />
      <Checkbox label="Retain message" {...bind("retain")} />
      {unheardTopic === draft.topic && (
        <Notice tone="warn" action={why}>
          Published, but the topic has no subscribers.
        </Notice>
      )}
    </Form>
  );
}
