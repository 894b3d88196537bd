import type { ReactNode } from "react";
import type { TokenAlgorithm, TokenIssuer } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { type Bind, type Binding, useDraft } from "../../../ui/draft";
import { FieldGroup } from "../../../ui/Field";
import { FileTextArea } from "../../../ui/FileTextArea";
import { Checkbox, RadioField, TextField } from "../../../ui/fields";
import { Notice } from "../../../ui/Notice";
import { Prose } from "../../../ui/Prose";
import { Segments } from "../../../ui/Segments";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";
import { draftOf, type IssuerDraft, requestOf } from "./draft";

const KEY_SOURCES = [
  { value: "url", label: "Fetch from URL" },
  { value: "set", label: "Enter manually" },
] as const;

const ALGORITHMS: readonly TokenAlgorithm[] = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "EdDSA",
  "HS256",
  "HS384",
  "HS512",
];

export function IssuerEditor(props: EditorProps<TokenIssuer>): ReactNode {
  const former = props.former?.data;
  const [draft, bind] = useDraft(draftOf(former));
  return (
    <ObjectForm
      {...props}
      put={(api, tenant, name, options) => api.putTokenIssuer(tenant, name, requestOf(draft), options)}
    >
      {former && <IssuerWarnings issuer={former} />}
      <TextField
        label="Issuer"
        hint={<Prose text="Must match the token's `iss` claim exactly." />}
        isMono
        placeholder="https://login.example.com"
        {...bind("issuer")}
      />
      <KeyFields draft={draft} bind={bind} />
      <AlgorithmsField {...bind("algorithms")} />
      <AudienceFields draft={draft} bind={bind} />
      <TextField
        label="Username claim"
        hint="The claim to use as the device's username."
        isMono
        {...bind("username_claim")}
      />
      <TextField
        label="Client ID claim"
        hint="The device's client ID must match this claim."
        isOptional
        isMono
        {...bind("client_id_claim")}
      />
      <TextField
        label="Policy claim"
        hint="A claim with policy statements. An action must be allowed by both the claim and the policy below."
        isOptional
        isMono
        {...bind("policy_claim")}
      />
      <PolicyField {...bind("policy")} />
    </ObjectForm>
  );
}

export function IssuerWarnings({ issuer: { warnings = [] } }: { issuer: TokenIssuer }): ReactNode {
  return warnings.map((warning) => (
    <Notice key={warning} tone="warn">
      <Prose text={warning} />
    </Notice>
  ));
}

interface FieldsProps {
  draft: IssuerDraft;
  bind: Bind<IssuerDraft>;
}

function KeyFields({ draft, bind }: FieldsProps): ReactNode {
  return (
    <>
      <FieldGroup label="Verification keys">
        <Segments label="Key source" choices={KEY_SOURCES} {...bind("keySource")} />
      </FieldGroup>
      {draft.keySource === "url" ? (
        <TextField
          label="JWKS URL"
          hint="Refreshed periodically, so your provider can rotate its keys."
          type="url"
          isMono
          placeholder="https://login.example.com/.well-known/jwks.json"
          {...bind("keys_url")}
        />
      ) : (
        <FileTextArea
          label="Key set (JWKS)"
          hint={
            <Prose text="A shared key's `k` value is never shown again. Give each key a `kid` to keep its value when you edit." />
          }
          rows={8}
          {...bind("keys")}
        />
      )}
    </>
  );
}

function AlgorithmsField({ value, onChange, pointer }: Binding<TokenAlgorithm[]>): ReactNode {
  return (
    <FieldGroup
      label="Algorithms"
      hint="HS256, HS384 and HS512 require a manually entered shared key."
      pointer={pointer}
    >
      <div className="grid grid-cols-3 sm:grid-cols-6">
        {ALGORITHMS.map((algorithm) => (
          <Checkbox
            key={algorithm}
            label={algorithm}
            value={value.includes(algorithm)}
            onChange={(isChosen) =>
              onChange(isChosen ? [...value, algorithm] : value.filter((one) => one !== algorithm))
            }
          />
        ))}
      </div>
    </FieldGroup>
  );
}

function AudienceFields({ draft, bind }: FieldsProps): ReactNode {
  const { slug } = useTenant();
  return (
    <>
      <RadioField
        label="Accepted tokens"
        choices={[
          {
            value: "named",
            label: "Specific audience",
            hint: <Prose text="The `aud` claim must include the audience you enter." />,
          },
          {
            value: "tenant",
            label: "This tenant only",
            hint: <Prose text={`The \`aud\` claim must be absent or include \`tessera:${slug}\`.`} />,
          },
          {
            value: "any",
            label: "Any audience",
            hint: "Tokens issued for other applications are accepted too.",
          },
        ]}
        {...bind("audienceRule")}
      />
      {draft.audienceRule === "named" && <TextField label="Audience" isMono {...bind("audience")} />}
    </>
  );
}
