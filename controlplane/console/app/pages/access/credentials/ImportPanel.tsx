import { type ReactNode, useState } from "react";
import type { ImportedCredential, ImportedCredentials, Result, Tessera } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { useChangeSearch } from "../../../api/search";
import { formatCount, formatNumber } from "../../../format/numbers";
import { choiceOf, policyMembers } from "../../../parts/policy/choice";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { Button } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { FileTextArea } from "../../../ui/FileTextArea";
import { Form } from "../../../ui/Form";
import { Panel } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { Prose } from "../../../ui/Prose";
import { type Column, Table } from "../../../ui/Table";
import { type RefusedImport, readImport, refusalsOf } from "./imports";

const EXAMPLE = `[
  {
    "username": "pump-1",
    "password_hash": "$2b$10$…",
    "labels": {"site": "north"}
  }
]`;

const COLUMNS: readonly Column<RefusedImport>[] = [
  { title: "Entry", cell: ({ number }) => number, width: "w-16" },
  { title: "Username", cell: ({ username }) => <Mono text={username} />, width: "w-1/4" },
  { title: "Reason", cell: ({ reason }) => <Prose text={reason} />, wraps: true },
];

type Outcome = Result<ImportedCredentials> & { sent: ImportedCredential[] };

export function ImportPanel(): ReactNode {
  const tenant = useTenant();
  const changeSearch = useChangeSearch();
  const [draft, bind] = useDraft({ text: "", policy: choiceOf() });
  const [outcome, setOutcome] = useState<Outcome>();
  const close = (): void => changeSearch({ import: undefined });
  const send = async (api: Tessera): Promise<Outcome> => {
    const sent = readImport(draft.text, policyMembers(draft.policy));
    return { ...(await api.importCredentials(tenant.id, { credentials: sent }, APPLIED)), sent };
  };
  return (
    <Panel title="Import credentials" onClose={close}>
      {outcome ? (
        <ImportReport outcome={outcome} onBack={() => setOutcome(undefined)} onClose={close} />
      ) : (
        <Form
          submit="Import"
          needs="credentials:write"
          send={send}
          done="Import complete."
          onDone={setOutcome}
          onCancel={close}
        >
          <p className="text-muted">
            Import password hashes so that devices keep their passwords. Existing usernames are skipped.
          </p>
          <FileTextArea
            label="Credentials as JSON"
            hint={
              <Prose text="Supports Argon2id, bcrypt, PBKDF2 and salted SHA hashes. An entry may have `certificates`, or no secret. Entries without `policy_name`, `policy` or `everything` get the permissions below." />
            }
            rows={10}
            placeholder={EXAMPLE}
            {...bind("text")}
          />
          <PolicyField {...bind("policy")} />
          <Notice>
            <Prose text="For CSV files or more than 1,000 entries, use `tessera credential import`. For Mosquitto and EMQX files, use `tessera import`." />
          </Notice>
        </Form>
      )}
    </Panel>
  );
}

function ImportReport({
  outcome,
  onBack,
  onClose,
}: {
  outcome: Outcome;
  onBack: () => void;
  onClose: () => void;
}): ReactNode {
  const { sent, data } = outcome;
  const refused = refusalsOf(sent, data.results);
  const prefix = `${useTenant().slug}.`;
  const doubled = sent.find(({ username }, index) => username.startsWith(prefix) && data.results[index]?.id)?.username;
  const title = `Imported ${formatNumber(data.created)} of ${formatCount(sent.length, "credential")}`;
  return (
    <>
      <Notice tone={refused.length > 0 ? "warn" : "good"} title={title}>
        {refused.length > 0 && "Fix the failed entries and import the list again."}
      </Notice>
      {doubled && (
        <Notice tone="warn" title="Some usernames begin with the tenant's name">
          The tenant is added to each username, so a device must connect as <Mono text={prefix + doubled} wraps />. To
          connect as <Mono text={doubled} wraps />, import the names without <Mono text={prefix} />
        </Notice>
      )}
      <div className="flex gap-2">
        <Button autoFocus variant="primary" onClick={onClose}>
          Done
        </Button>
        {refused.length > 0 && <Button onClick={onBack}>Edit list</Button>}
      </div>
      {refused.length > 0 && (
        <Table label="Failed entries" columns={COLUMNS} rows={refused} rowKey={({ number }) => number} />
      )}
    </>
  );
}
