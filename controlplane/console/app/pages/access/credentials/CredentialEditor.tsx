import type { ReactNode } from "react";
import type { Credential, CredentialPatch, Versioned } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { withoutPrivateKeys } from "../../../format/pem";
import { type LabelRow, labelsPatch, rowsOf } from "../../../parts/labels/labels";
import { choiceOf, type PolicyChoice, policyMembers } from "../../../parts/policy/choice";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { type Bind, useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { Checkbox } from "../../../ui/fields";
import { CredentialPreview } from "./CredentialPreview";
import { CertificateField, CredentialLabelsField, PasswordField } from "./fields";

interface Draft {
  policy: PolicyChoice;
  labels: LabelRow[];
  endsSecrets: boolean;
  endsPasswords: boolean;
  password: string;
  certificate: string;
  secondCertificate: string;
}

export function CredentialEditor({ former, onEnd }: { former: Versioned<Credential>; onEnd: () => void }): ReactNode {
  const tenant = useTenant();
  const { data: credential, etag } = former;
  const [draft, bind] = useDraft<Draft>({
    policy: choiceOf(credential),
    labels: rowsOf(credential.labels),
    endsSecrets: false,
    endsPasswords: false,
    password: "",
    certificate: credential.certificates?.[0]?.fingerprint ?? "",
    secondCertificate: credential.certificates?.[1]?.fingerprint ?? "",
  });
  return (
    <Form
      submit="Save"
      needs="credentials:write"
      send={(api) =>
        api.patchCredentialByQuery(tenant.id, credential.username, patchOf(draft, credential), {
          ...APPLIED,
          ifMatch: etag,
        })
      }
      done="Credential saved."
      onDone={onEnd}
      onCancel={onEnd}
    >
      <PolicyField {...bind("policy")} />
      <CredentialPreview credential={credential} choice={draft.policy} rows={draft.labels} />
      <CredentialLabelsField {...bind("labels")} />
      <hr />
      <LoginFields {...{ credential, draft, bind }} />
      <p className="text-muted">Changes apply to connected devices immediately.</p>
    </Form>
  );
}

function LoginFields({
  credential,
  draft,
  bind,
}: {
  credential: Credential;
  draft: Draft;
  bind: Bind<Draft>;
}): ReactNode {
  const hasPassword = (credential.passwords ?? []).length > 0;
  const hasFirst = draft.certificate.trim() !== "";
  return (
    <>
      {credential.secrets.length > 0 && (
        <Checkbox label="Revoke all secrets" hint="Devices can no longer connect with them." {...bind("endsSecrets")} />
      )}
      {hasPassword && (
        <Checkbox
          label="Revoke all passwords"
          hint="Devices can no longer connect with them."
          {...bind("endsPasswords")}
        />
      )}
      {!draft.endsPasswords && (
        <PasswordField
          label="New password"
          isOptional
          {...(hasPassword && { hint: "The current password stops working, and its devices are disconnected." })}
          {...bind("password")}
        />
      )}
      <CertificateField
        label="Certificate"
        isOptional
        {...bind("certificate")}
        pointer={hasFirst ? "/certificates/0" : undefined}
      />
      {(hasFirst || draft.secondCertificate !== "") && (
        <CertificateField
          label="Second certificate"
          hint="Both certificates are accepted, so you can rotate without downtime."
          isOptional
          {...bind("secondCertificate")}
          pointer={`/certificates/${hasFirst ? 1 : 0}`}
        />
      )}
    </>
  );
}

function patchOf(draft: Draft, former: Credential): CredentialPatch {
  const certificates = [draft.certificate, draft.secondCertificate].filter((text) => text.trim() !== "");
  return {
    ...policyMembers(draft.policy),
    labels: labelsPatch(former.labels, draft.labels),
    secret: draft.endsSecrets ? false : undefined,
    password: draft.endsPasswords ? null : draft.password || undefined,
    certificates: certificates.map((text) => withoutPrivateKeys(text).trim()),
  };
}
