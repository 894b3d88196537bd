import { type ReactNode, useState } from "react";
import type { CredentialCreate, CredentialWithSecret } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { useChangeSearch, useSearchParam } from "../../../api/search";
import { withoutPrivateKeys } from "../../../format/pem";
import { type LabelRow, labelsOf } from "../../../parts/labels/labels";
import { choiceOf, type PolicyChoice, policyMembers } from "../../../parts/policy/choice";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { Button } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { type Choice, RadioField, TextField } from "../../../ui/fields";
import { Panel } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { SecretOnce } from "../../../ui/SecretOnce";
import { CertificateField, CredentialLabelsField, PasswordField, ShortSecretField } from "./fields";
import { HowToConnect } from "./HowToConnect";

interface Draft {
  username: string;
  method: "secret" | "password" | "certificate" | "none";
  isShort: boolean;
  password: string;
  certificate: string;
  policy: PolicyChoice;
  labels: LabelRow[];
}

const METHODS: readonly Choice<Draft["method"]>[] = [
  { value: "secret", label: "Generated secret", hint: "Recommended. The device sends it as its password." },
  { value: "password", label: "Password", hint: "For a device that already has one." },
  {
    value: "certificate",
    label: "Client certificate",
    hint: "For mutual TLS. Self-signed certificates are supported.",
  },
  {
    value: "none",
    label: "No secret",
    hint: "Gives permissions and labels to the device that proves this name through an authority, issuer or webhook.",
  },
];

export function NewCredentialPanel(): ReactNode {
  const changeSearch = useChangeSearch();
  const [created, setCreated] = useState<CredentialWithSecret>();
  const close = (): void => changeSearch({ new: undefined, username: undefined });
  return (
    <Panel title="New credential" onClose={close}>
      {created ? (
        <>
          <p>
            The credential <Mono text={created.username} wraps /> is ready.
          </p>
          {created.secret && <SecretOnce secret={created.secret} what="the secret" />}
          {hasProof(created) && <HowToConnect credential={created} />}
          <Button variant="primary" className="w-fit" onClick={close}>
            Done
          </Button>
        </>
      ) : (
        <NewCredentialForm onCreated={setCreated} onCancel={close} />
      )}
    </Panel>
  );
}

function hasProof({ secrets, passwords = [], certificates = [] }: CredentialWithSecret): boolean {
  return secrets.length + passwords.length + certificates.length > 0;
}

function NewCredentialForm(props: {
  onCreated: (credential: CredentialWithSecret) => void;
  onCancel: () => void;
}): ReactNode {
  const tenant = useTenant();
  const [username = ""] = useSearchParam("username");
  const [draft, bind] = useDraft<Draft>({
    username,
    method: "secret",
    isShort: false,
    password: "",
    certificate: "",
    policy: choiceOf(),
    labels: [],
  });
  return (
    <Form
      submit="Create credential"
      needs="credentials:write"
      send={(api) => api.createCredential(tenant.id, requestOf(draft), APPLIED)}
      done="Credential created."
      onDone={({ data }) => props.onCreated(data)}
      onCancel={props.onCancel}
    >
      <TextField
        label="Username"
        hint={
          <>
            The device connects as <Mono text={`${tenant.slug}.${draft.username || "NAME"}`} wraps />.
          </>
        }
        isMono
        {...bind("username")}
      />
      <RadioField label="Authentication" choices={METHODS} {...bind("method")} />
      {draft.method === "secret" && <ShortSecretField {...bind("isShort")} />}
      {draft.method === "password" && <PasswordField label="Device password" {...bind("password")} />}
      {draft.method === "certificate" && (
        <CertificateField label="Certificate" {...bind("certificate")} pointer="/certificates" />
      )}
      <PolicyField {...bind("policy")} />
      <CredentialLabelsField {...bind("labels")} />
    </Form>
  );
}

function requestOf({ username, method, isShort, password, certificate, policy, labels }: Draft): CredentialCreate {
  return {
    username,
    ...(method === "secret" && isShort && { secret_form: "short" }),
    ...(method === "password" && { password }),
    ...(method === "certificate" && { certificates: [withoutPrivateKeys(certificate).trim()] }),
    ...(method === "none" && { secret: false }),
    ...policyMembers(policy),
    labels: labelsOf(labels),
  };
}
