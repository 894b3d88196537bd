import { type ReactNode, useState } from "react";
import { ApiError, type StoredMessage, type Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { InvalidField, unlessMissing } from "../../api/failure";
import { useChangeSearch } from "../../api/search";
import { BytesField } from "../../parts/message/BytesField";
import { draftOf, EDITED_BYTES_MAX, messageOf } from "../../parts/message/draft";
import type { Message } from "../../parts/message/message";
import { PropertyFields } from "../../parts/message/PropertyFields";
import { QosSelect } from "../../parts/message/QosSelect";
import { bytesOf } from "../../parts/payload/bytes";
import { Payload } from "../../parts/payload/Payload";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { messageOfStored, putOf, useRetainedMessage } from "./retained";

const CLOSED = { new: undefined, edit: undefined };

export function NewRetainedPanel({ topic }: { topic: string }): ReactNode {
  const change = useChangeSearch();
  return (
    <Panel title="New retained message" onClose={() => change(CLOSED)}>
      <RetainedForm initial={{ topic }} isNew />
    </Panel>
  );
}

export function EditRetainedPanel({ topic }: { topic: string }): ReactNode {
  const change = useChangeSearch();
  const read = useRetainedMessage(useTenant().id, topic);
  return (
    <Panel kind="Edit retained message" title={topic} onClose={() => change(CLOSED)}>
      <Loaded read={read}>
        {(stored) => (
          <>
            {stored && !isEditable(stored) && (
              <Notice tone="warn">This message is too large to edit here. Saving replaces it entirely.</Notice>
            )}
            <RetainedForm
              stored={stored}
              initial={stored && isEditable(stored) ? messageOfStored(stored, Date.now()) : { topic }}
            />
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function isEditable({ size, next_offset, properties_omitted }: StoredMessage): boolean {
  return size <= EDITED_BYTES_MAX && !next_offset && !properties_omitted;
}

interface Props {
  initial: Partial<Message>;
  /** What the edited topic has now. */
  stored?: StoredMessage | null;
  isNew?: boolean;
}

function RetainedForm({ initial, stored, isNew = false }: Props): ReactNode {
  const { id } = useTenant();
  const change = useChangeSearch();
  const [draft, bind] = useDraft(draftOf(initial));
  const [editedVersion] = useState(stored?.version);
  const [conflict, setConflict] = useState<{ newer: StoredMessage | undefined }>();
  const shownVersion = conflict ? conflict.newer?.version : editedVersion;
  const send = async (api: Tessera): Promise<unknown> => {
    const condition = shownVersion === undefined ? { ifNoneMatch: "*" } : { ifMatch: `"r${shownVersion}"` };
    try {
      return await api.putRetainedMessage(id, draft.topic, putOf(messageOf(draft)), isNew ? {} : condition);
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 412)) throw error;
      const newer = (await unlessMissing(api.getRetainedMessage(id, draft.topic)))?.data;
      setConflict({ newer });
      throw new InvalidField(
        "/payload",
        `The message was ${newer ? "replaced" : "deleted"} while you were editing. Nothing was saved.`,
      );
    }
  };
  return (
    <Form
      submit={conflict ? "Overwrite and publish" : "Save and publish"}
      needs="messages:write"
      send={send}
      done="Message retained."
      onDone={() => change(isNew ? { ...CLOSED, topic: draft.topic } : CLOSED)}
      onCancel={() => change(CLOSED)}
    >
      <p className="text-muted">
        Current subscribers receive the message immediately. It replaces the topic's retained message.
      </p>
      {isNew && <TextField label="Topic" isMono {...bind("topic")} />}
      <BytesField label="Payload" rows={8} {...bind("payload")} />
      {conflict?.newer && (
        <Section title="Newer message">
          <Payload bytes={bytesOf(conflict.newer)} size={conflict.newer.size} />
        </Section>
      )}
      <QosSelect value={draft.qos} onChange={bind("qos").onChange} />
      <PropertyFields draft={draft} bind={bind} />
    </Form>
  );
}
