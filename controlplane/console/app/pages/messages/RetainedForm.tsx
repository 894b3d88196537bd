import type { ReactNode } from "react";
import type { StoredMessage, Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useChangeSearch } from "../../api/search";
import { BytesField } from "../../parts/message/BytesField";
import { draftOf, EDITED_BYTES_MAX, messageOf } from "../../parts/message/draft";
import type { Message } from "../../parts/message/message";
import { PropertyFields } from "../../parts/message/PropertyFields";
import { QosSelect } from "../../parts/message/QosSelect";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { messageOfStored, putOf, useRetainedMessage } from "./retained";

const CLOSED = { new: undefined, edit: undefined };

export function NewRetainedPanel({ topic }: { topic: string }): ReactNode {
  const change = useChangeSearch();
  return (
    <Panel title="Set a retained message" onClose={() => change(CLOSED)}>
      <RetainedForm initial={{ topic }} isNew />
    </Panel>
  );
}

export function EditRetainedPanel({ topic }: { topic: string }): ReactNode {
  const change = useChangeSearch();
  const read = useRetainedMessage(useTenant().id, topic);
  return (
    <Panel kind="Edit the retained message" title={topic} onClose={() => change(CLOSED)}>
      <Loaded read={read}>
        {(stored) => (
          <>
            {stored && !isEditable(stored) && (
              <Notice tone="warn">This message is too large to edit here. What you save replaces all of it.</Notice>
            )}
            <RetainedForm initial={stored && isEditable(stored) ? messageOfStored(stored, Date.now()) : { topic }} />
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function isEditable({ size, next_offset, properties_omitted }: StoredMessage): boolean {
  return size <= EDITED_BYTES_MAX && !next_offset && !properties_omitted;
}

function RetainedForm({ initial, isNew = false }: { initial: Partial<Message>; isNew?: boolean }): ReactNode {
  const { id } = useTenant();
  const change = useChangeSearch();
  const [draft, bind] = useDraft(draftOf(initial));
  const send = (api: Tessera): Promise<unknown> => api.putRetainedMessage(id, draft.topic, putOf(messageOf(draft)));
  return (
    <Form
      submit="Save and publish"
      needs="messages:write"
      send={send}
      done="The message is retained."
      onDone={() => change(isNew ? { ...CLOSED, topic: draft.topic } : CLOSED)}
      onCancel={() => change(CLOSED)}
    >
      <p className="text-muted">
        Present subscribers get the message at once. It replaces the one that the topic has retained.
      </p>
      {isNew && <TextField label="Topic" isMono {...bind("topic")} />}
      <BytesField label="Payload" rows={8} {...bind("payload")} />
      <QosSelect value={draft.qos} onChange={bind("qos").onChange} />
      <PropertyFields draft={draft} bind={bind} />
    </Form>
  );
}
