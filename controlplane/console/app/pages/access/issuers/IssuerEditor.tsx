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
  { value: "url", label: "Read from an address" },
  { value: "set", label: "Stored here" },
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
        hint={<Prose text="The claim `iss` of each token must be exactly this." />}
        isMono
        placeholder="https://login.example.com"
        {...bind("issuer")}
      />
      <KeyFields draft={draft} bind={bind} />
      <AlgorithmsField {...bind("algorithms")} />
      <AudienceFields draft={draft} bind={bind} />
      <TextField
        label="User name claim"
        hint="Its value is the device's user name."
        isMono
        {...bind("username_claim")}
      />
      <TextField
        label="Client identifier claim"
        hint="The device's client identifier must be equal to its value."
        isOptional
        isMono
        {...bind("client_id_claim")}
      />
      <TextField
        label="Policy claim"
        hint="It holds statements. The device may do only what both they and the policy below allow."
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
      <FieldGroup label="Keys that verify its tokens">
        <Segments label="Source of the keys" choices={KEY_SOURCES} {...bind("keySource")} />
      </FieldGroup>
      {draft.keySource === "url" ? (
        <TextField
          label="Address of the key set"
          hint="Nodes read it again from time to time, so your provider can rotate its keys."
          type="url"
          isMono
          placeholder="https://login.example.com/.well-known/jwks.json"
          {...bind("keys_url")}
        />
      ) : (
        <FileTextArea
          label="Key set (JWKS)"
          hint={
            <Prose text="The value `k` of a shared key is never shown again. Give each key a `kid`, and an edit keeps its value." />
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
      hint="HS256, HS384 and HS512 need a shared key that is stored here."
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
            label: "Those for one application",
            hint: <Prose text="The claim `aud` must have the audience that you enter." />,
          },
          {
            value: "tenant",
            label: "Those for this tenant",
            hint: <Prose text={`The claim \`aud\` must be absent, or have \`tessera:${slug}\`.`} />,
          },
          {
            value: "any",
            label: "All of this issuer",
            hint: "Tokens that it makes for other applications can log in too.",
          },
        ]}
        {...bind("audienceRule")}
      />
      {draft.audienceRule === "named" && <TextField label="Audience" isMono {...bind("audience")} />}
    </>
  );
}
