import type { ReactNode } from "react";
import type { CertificateAuthority, CertificateAuthorityPut, CertificateField } from "tessera-sdk";
import { useHasScope, useTenant } from "../../../api/context";
import type { Whole } from "../../../api/json";
import { useRead } from "../../../api/read";
import { withoutPrivateKeys } from "../../../format/pem";
import { shellWord } from "../../../format/text";
import { choiceOf, policyMembers } from "../../../parts/policy/choice";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { CodeBlock } from "../../../ui/CodeBlock";
import { Copyable } from "../../../ui/Copy";
import { useDraft } from "../../../ui/draft";
import { FieldGroup } from "../../../ui/Field";
import { FileTextArea } from "../../../ui/FileTextArea";
import { type Choice, SelectField } from "../../../ui/fields";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { Prose } from "../../../ui/Prose";
import { Time } from "../../../ui/Time";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";

export const USERNAME_SOURCES: readonly Choice<CertificateField>[] = [
  { value: "common_name", label: "Common name" },
  { value: "dns_name", label: "DNS name" },
  { value: "uri", label: "URI" },
];

export function AuthorityEditor(props: EditorProps<CertificateAuthority>): ReactNode {
  const former = props.former?.data;
  const mayWrite = useHasScope("credentials:write");
  const [draft, bind] = useDraft({
    certificate: former?.certificate ?? "",
    verification: "",
    username_from: former?.username_from ?? "common_name",
    policy: choiceOf(former),
  });
  const needsProof = draft.certificate !== former?.certificate;
  const request = (): Whole<CertificateAuthorityPut> => ({
    certificate: withoutPrivateKeys(draft.certificate),
    verification: needsProof ? withoutPrivateKeys(draft.verification) : undefined,
    username_from: draft.username_from,
    ...policyMembers(draft.policy),
  });
  return (
    <ObjectForm
      {...props}
      put={(api, tenant, name, options) => api.putCertificateAuthority(tenant, name, request(), options)}
    >
      <FileTextArea
        label="CA certificate"
        hint="PEM format. Any private key in the text is removed before upload."
        placeholder="-----BEGIN CERTIFICATE-----"
        {...bind("certificate")}
      />
      {needsProof && mayWrite && <ProofSteps />}
      {needsProof && (
        <FileTextArea
          label="Verification certificate"
          hint={<Prose text="The command writes it to `proof.pem`." />}
          {...bind("verification")}
        />
      )}
      <SelectField
        label="Username from"
        hint="The certificate field to use as the device's username."
        choices={USERNAME_SOURCES}
        {...bind("username_from")}
      />
      <PolicyField {...bind("policy")} />
    </ObjectForm>
  );
}

function ProofSteps(): ReactNode {
  const { id } = useTenant();
  // Despite its name, this request changes nothing: the code is derived from the tenant and the time.
  const read = useRead(["createVerificationCode", id], (api, signal) => api.createVerificationCode(id, { signal }));
  return (
    <FieldGroup label="Verify ownership">
      <Loaded read={read} skeleton={<Skeleton className="h-56" />}>
        {({ data: { code, expires_at } }) => (
          <>
            <p className="text-muted">
              Use your CA to issue a certificate with this code as its common name. The code expires{" "}
              <Time at={expires_at} />.
            </p>
            <Copyable text={code} wraps />
            <p className="text-muted">
              <Prose text="You can use this command. It requires OpenSSL 3, `ca.pem` and `ca.key`." />
            </p>
            <CodeBlock text={proofCommand(code)} what="the command" syntax="shell" />
          </>
        )}
      </Loaded>
    </FieldGroup>
  );
}

function proofCommand(code: string): string {
  return [
    "openssl req -x509 -days 1 -CA ca.pem -CAkey ca.key",
    "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes",
    "-addext basicConstraints=CA:FALSE",
    `-subj ${shellWord(`/CN=${code}`)}`,
    "-keyout proof.key -out proof.pem",
  ].join(" \\\n  ");
}
