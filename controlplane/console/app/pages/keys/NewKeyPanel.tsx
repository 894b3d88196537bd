import { type ReactNode, useState } from "react";
import { useHasScope } from "../../api/context";
import { shellWord } from "../../format/text";
import { ScopeLine } from "../../parts/scopes/ScopeList";
import { type Scope, titleOfKeyRole } from "../../parts/scopes/scopes";
import { Button } from "../../ui/Button";
import { CodeBlock } from "../../ui/CodeBlock";
import { type Binding, useDraft } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { Form } from "../../ui/Form";
import { Checkbox, RadioField, SelectField, TextField } from "../../ui/fields";
import { Panel } from "../../ui/Modal";
import { Section } from "../../ui/Page";
import { SecretOnce } from "../../ui/SecretOnce";
import { type KeyDraft, keyRequestOf, LIFETIMES, offeredScopes } from "./keyDraft";
import type { KeyOwner } from "./owners";

interface Props {
  owner: KeyOwner;
  onClose: () => void;
}

export function NewKeyPanel({ owner, onClose }: Props): ReactNode {
  const [secret, setSecret] = useState<string>();
  return (
    <Panel title="New API key" onClose={onClose}>
      {secret === undefined ? (
        <KeyForm {...{ owner, onClose }} onCreated={setSecret} />
      ) : (
        <>
          <SecretOnce secret={secret} what="the key" />
          <Section title="Try it" description="Set TESSERA_API_KEY to your key, then run this command.">
            <CodeBlock
              what="the command"
              syntax="shell"
              text={`curl ${shellWord(`${location.origin}/v1/whoami`)} \\\n  --header "authorization: Bearer $TESSERA_API_KEY"`}
            />
          </Section>
          <Button variant="primary" className="w-fit" autoFocus onClick={onClose}>
            Done
          </Button>
        </>
      )}
    </Panel>
  );
}

function KeyForm({ owner, onClose, onCreated }: Props & { onCreated: (secret: string) => void }): ReactNode {
  const [draft, bind] = useDraft<KeyDraft>({
    name: "",
    role: owner.viewer.role,
    hasChosenScopes: false,
    scopes: [],
    lifetime: "never",
    expires_at: "",
  });
  const roles = [owner.viewer, owner.admin, ...(owner.backend ? [owner.backend] : [])].map(({ role, hint }) => ({
    value: role,
    label: titleOfKeyRole(role),
    hint,
  }));
  return (
    <Form
      submit="Create key"
      needs={owner.writeScope}
      send={(api) => owner.create(api, keyRequestOf(draft, owner, Date.now()))}
      onDone={({ data }) => onCreated(data.secret)}
      onCancel={onClose}
    >
      <TextField label="Name" hint="Identifies the key in the audit log." placeholder="Backend" {...bind("name")} />
      <RadioField label="Role" choices={roles} {...bind("role")} />
      <Checkbox
        label="Customize scopes"
        hint={
          owner.extraScopes.length > 0
            ? "Grant only the scopes you select. Required for changing plans and for billing."
            : "Grant only the scopes you select."
        }
        {...bind("hasChosenScopes")}
      />
      {draft.hasChosenScopes && <ScopesField offered={offeredScopes(owner, draft.role)} {...bind("scopes")} />}
      <SelectField label="Expires" choices={LIFETIMES} {...bind("lifetime")} />
      {draft.lifetime === "date" && (
        <TextField label="Expiration date" type="datetime-local" hint="In your time zone." {...bind("expires_at")} />
      )}
    </Form>
  );
}

function ScopesField({
  offered,
  value,
  onChange,
  pointer,
}: Binding<readonly Scope[]> & { offered: Scope[] }): ReactNode {
  return (
    <FieldGroup label="Scopes" pointer={pointer} hint="You can grant only scopes that you have.">
      <div className="rounded-lg border px-3 py-2">
        {offered.map((scope) => (
          <ScopeChoice
            key={scope}
            scope={scope}
            value={value.includes(scope)}
            onChange={(isChosen) => onChange(isChosen ? [...value, scope] : value.filter((other) => other !== scope))}
          />
        ))}
      </div>
    </FieldGroup>
  );
}

function ScopeChoice({ scope, ...state }: Omit<Binding<boolean>, "pointer"> & { scope: Scope }): ReactNode {
  return <Checkbox label={<ScopeLine scope={scope} />} disabled={!useHasScope(scope)} {...state} />;
}
