import { Inbox, RotateCw, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import type { DeadLetter } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { useOpenRow } from "../../api/openRow";
import { searchLink } from "../../api/search";
import { showToast } from "../../api/toasts";
import { formatCount } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { formatDateTime } from "../../format/time";
import { dropInSteps } from "../../parts/message/dropQueued";
import { bytesOf } from "../../parts/payload/bytes";
import { PayloadLine } from "../../parts/payload/Payload";
import { StoredPayload } from "../../parts/payload/StoredPayload";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { Empty } from "../../ui/Empty";
import { Fact, Facts } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Section } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { WriteButton } from "../../ui/WriteButton";
import { LIVE } from "./reads";

const COLUMNS: readonly Column<DeadLetter>[] = [
  { title: "Topic", cell: ({ topic }) => <Mono text={topic} /> },
  { title: "Error", width: "w-2/5", cell: ({ error }) => visible(sentence(error)) },
  { title: "Payload", from: "md", cell: (letter) => <PayloadLine bytes={bytesOf(letter)} size={letter.size} /> },
  { title: "Published", width: "w-28", from: "sm", cell: ({ time }) => <Time at={time} /> },
];

export function DeadLetters({ name }: { name: string }): ReactNode {
  const { id } = useTenant();
  const list = useList(["listDeadLetters", id, name], (api, options) => api.listDeadLetters(id, name, options), LIVE);
  const letters = list.read.data?.data ?? [];
  const { row: letter, close } = useOpenRow("letter", letters, ({ sequence }) => String(sequence));
  return (
    <Section
      title="Refused messages"
      description="Fix the cause at the target, then resend them."
      actions={letters.length > 0 && <Actions name={name} />}
    >
      <ListTable
        label="Dead letters"
        list={list}
        columns={COLUMNS}
        rowKey={({ sequence }) => sequence}
        rowLink={({ sequence }) => searchLink({ letter: String(sequence) })}
        empty={
          <Empty icon={Inbox} title="No dead letters">
            If the target refuses a message, it is kept here and does not block the others.
          </Empty>
        }
      />
      {letter && <LetterPanel name={name} letter={letter} onClose={close} />}
    </Section>
  );
}

function Actions({ name }: { name: string }): ReactNode {
  const { id } = useTenant();
  return (
    <>
      <WriteButton
        icon={RotateCw}
        needs="tenants:write"
        send={(api) => api.resendDeadLetters(id, name)}
        onDone={({ data }) => showToast("good", `Resending ${formatCount(data.messages, "dead letter")}.`)}
      >
        Resend all
      </WriteButton>
      <ConfirmButton
        label="Delete all"
        title="Delete all dead letters?"
        icon={Trash2}
        needs="messages:write"
        name={name}
        send={(api) => dropInSteps(() => api.deleteDeadLetters(id, name))}
        onDone={(count) => showToast("good", `${formatCount(count, "dead letter")} deleted.`)}
      >
        These messages will never reach the target.
      </ConfirmButton>
    </>
  );
}

function LetterPanel({ name, letter, onClose }: { name: string; letter: DeadLetter; onClose: () => void }): ReactNode {
  const { id } = useTenant();
  return (
    <Panel kind="Dead letter" title={letter.topic} onClose={onClose}>
      <Facts>
        <Fact name="Error">
          <Prose text={sentence(letter.error)} />
        </Fact>
        <Fact name="Published">{formatDateTime(letter.time)}</Fact>
        <Fact name="Client ID">{letter.client_id && <Mono text={letter.client_id} wraps />}</Fact>
        <Fact name="Username">{letter.username && <Mono text={letter.username} wraps />}</Fact>
        <Fact name="Message ID">
          <Copyable text={letter.id} wraps />
        </Fact>
      </Facts>
      <Section title="Payload">
        <StoredPayload
          readKey={["getDeadLetter", id, name, letter.sequence, letter.id]}
          listed={letter}
          readPart={(api, offset) => api.getDeadLetter(id, name, letter.sequence, { offset })}
        />
      </Section>
    </Panel>
  );
}
