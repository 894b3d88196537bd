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
  { title: "User name", cell: ({ username }) => <Mono text={username} />, width: "w-1/4" },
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
          done="The import is done."
          onDone={setOutcome}
          onCancel={close}
        >
          <p className="text-muted">
            Devices keep their passwords, because you import the hashes. A user name that exists is left as it is.
          </p>
          <FileTextArea
            label="Credentials as JSON"
            hint={
              <Prose text="Hashes may be of Argon2id, bcrypt, PBKDF2 or salted SHA. An entry without `policy_name` and `policy` gets the policy below." />
            }
            rows={10}
            placeholder={EXAMPLE}
            {...bind("text")}
          />
          <PolicyField {...bind("policy")} />
          <Notice>
            <Prose text="For a CSV file or more than 1,000, use `tessera credential import`. For the files of mosquitto and EMQX, use `tessera import`." />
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
  const title = `Imported ${formatNumber(data.created)} of ${formatCount(sent.length, "credential")}`;
  return (
    <>
      <Notice tone={refused.length > 0 ? "warn" : "good"} title={title}>
        {refused.length > 0 && "Correct the others, and import the same list again."}
      </Notice>
      <div className="flex gap-2">
        <Button autoFocus variant="primary" onClick={onClose}>
          Done
        </Button>
        {refused.length > 0 && <Button onClick={onBack}>Correct the list</Button>}
      </div>
      {refused.length > 0 && (
        <Table label="Refused entries" columns={COLUMNS} rows={refused} rowKey={({ number }) => number} />
      )}
    </>
  );
}
