import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { InvalidField } from "../../api/failure";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { titleOf } from "../../format/text";
import { NameField } from "../../parts/NameField";
import { checkName } from "../../parts/objectNames";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Empty } from "../../ui/Empty";
import { Form } from "../../ui/Form";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { NewLink } from "../../ui/NewLink";
import { Section } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";
import { documentOf, type Entry, entryOf, type Member, withEntry } from "./document";
import type { EntryKind } from "./kind";
import { useWriter, type Version, WRITE_SCOPE } from "./versions";

interface Props<M extends Member> {
  kind: EntryKind<M>;
  current: Version;
}

type PanelProps<M extends Member> = Props<M> & { onClose: () => void };

/** The entries of one kind, with the panels that add and edit one. */
export function Entries<M extends Member>({ kind, current }: Props<M>): ReactNode {
  const [isNew] = useSearchParam("new");
  const [name = ""] = useSearchParam("entry");
  const change = useChangeSearch();
  const panel = { kind, current, onClose: () => change({ new: undefined, entry: undefined }) };
  const entry = entryOf(current.data, kind.member, name);
  const columns: Column<Entry<M>>[] = [
    { title: "Name", width: "w-2/5 @2xl:w-1/4", cell: (one) => <Mono text={one.name} /> },
    ...kind.columns,
  ];
  return (
    <Section
      title={kind.title}
      description={kind.description}
      actions={<NewLink variant="primary" needs={WRITE_SCOPE}>{`Add ${kind.noun}`}</NewLink>}
    >
      <Table
        label={kind.title}
        columns={columns}
        rows={Object.values(current.data[kind.member]) as Entry<M>[]}
        rowKey={(one) => one.name}
        rowLink={(one) => searchLink({ entry: one.name })}
        empty={
          <Empty icon={kind.icon} title={`No ${kind.title.toLowerCase()}`}>
            Add one, and each tenant with this template gets a copy.
          </Empty>
        }
      />
      {isNew === undefined ? entry && <EntryPanel key={name} {...panel} entry={entry} /> : <NewEntryPanel {...panel} />}
    </Section>
  );
}

function NewEntryPanel<M extends Member>({ kind, current, onClose }: PanelProps<M>): ReactNode {
  const { member, noun, NextSteps } = kind;
  const { save, remember } = useWriter();
  const [name, setName] = useState("");
  const [created, setCreated] = useState<Entry<M>>();
  const check = (): void => {
    checkName(name);
    if (entryOf(current.data, member, name)) throw new InvalidField("/name", "This name is taken.");
  };
  const finish = (written: Version): void => {
    remember(written);
    if (NextSteps) setCreated(entryOf(written.data, member, name));
    else onClose();
  };
  if (created && NextSteps)
    return (
      <Panel key="created" kind={titleOf(noun)} title={name} onClose={onClose}>
        <NextSteps template={current.data} entry={created} />
        <Button variant="primary" className="w-fit" onClick={onClose}>
          Done
        </Button>
      </Panel>
    );
  return (
    <Panel title={`New ${noun}`} onClose={onClose}>
      <kind.Editor
        template={current.data}
        form={(request, fields) => (
          <Form
            submit={`Add ${noun}`}
            needs={WRITE_SCOPE}
            pointerBase={`/${member}/${name}`}
            check={check}
            send={(api) => save(api, current, withEntry(current.data, member, name, request()))}
            done={`${titleOf(noun)} added.`}
            onDone={finish}
            onCancel={onClose}
          >
            <NameField value={name} onChange={setName} />
            {fields}
          </Form>
        )}
      />
    </Panel>
  );
}

function EntryPanel<M extends Member>({
  kind,
  current,
  entry,
  onClose,
}: PanelProps<M> & { entry: Entry<M> }): ReactNode {
  const { member, noun, Details } = kind;
  const { name } = entry;
  const { save, remember } = useWriter();
  const [opened] = useState(current);
  // A rotation or a change of another entry makes a new version too, but this form overwrites neither.
  const [before, now] = [opened, current].map(({ data }) => JSON.stringify(documentOf(data)[member]?.[name]));
  const base = before === now ? current : opened;
  const finish = (written: Version): void => {
    remember(written);
    onClose();
  };
  return (
    <Panel kind={titleOf(noun)} title={name} onClose={onClose}>
      <kind.Editor
        template={current.data}
        stored={entry}
        form={(request, fields) => (
          <Form
            submit="Save"
            needs={WRITE_SCOPE}
            pointerBase={`/${member}/${name}`}
            send={(api) => save(api, base, withEntry(base.data, member, name, request()))}
            done={`${titleOf(noun)} saved.`}
            onDone={finish}
            onCancel={onClose}
          >
            {fields}
          </Form>
        )}
      />
      <hr />
      {Details && <Details template={current.data} entry={entry} />}
      <div>
        <ConfirmButton
          label={`Remove ${noun}`}
          title={`Remove this ${noun} from all tenants?`}
          icon={Trash2}
          needs={WRITE_SCOPE}
          name={name}
          send={(api) =>
            save(api, current, withEntry(current.data, member, name, undefined), member === "integrations")
          }
          done={`${titleOf(noun)} removed.`}
          onDone={finish}
        >
          {kind.loss}
        </ConfirmButton>
      </div>
    </Panel>
  );
}
