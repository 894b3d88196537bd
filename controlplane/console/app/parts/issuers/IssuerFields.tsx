import type { ReactNode } from "react";
import type { TokenAlgorithm } from "tessera-sdk";
import type { Bind, Binding } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { FileTextArea } from "../../ui/FileTextArea";
import { Checkbox, TextField } from "../../ui/fields";
import { Prose } from "../../ui/Prose";
import { Segments } from "../../ui/Segments";
import type { IssuerDraft } from "./draft";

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

interface Props {
  bind: Bind<IssuerDraft>;
  /** A tenant has more choices for the audience than a template. */
  audience: ReactNode;
}

/** The fields of a token issuer, without its policy. */
export function IssuerFields({ bind, audience }: Props): ReactNode {
  return (
    <>
      <TextField
        label="Issuer"
        hint={<Prose text="Must match the token's `iss` claim exactly. Leave it empty if tokens have none." />}
        isMono
        placeholder="https://login.example.com"
        {...bind("issuer")}
      />
      <KeyFields bind={bind} />
      <AlgorithmsField {...bind("algorithms")} />
      {audience}
      <TextField
        label="Claim with the audience"
        hint={<Prose text="Only if it is not `aud`. Cognito's access tokens have `client_id`." />}
        isOptional
        isMono
        {...bind("audience_claim")}
      />
      <TextField
        label="Tenant claim"
        hint={<Prose text="A claim that must be the tenant's name. A nested one has a path, such as `app.tenant`." />}
        isOptional
        isMono
        {...bind("tenant_claim")}
      />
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
      <TextField
        label="Variable claims"
        hint={
          <Prose text="Up to 8 claims that the policy can use as `{claim.NAME}`, separated by commas. `NAME=CLAIM` renames one." />
        }
        isOptional
        isMono
        placeholder="site, team"
        {...bind("variable_claims")}
      />
    </>
  );
}

function KeyFields({ bind }: Pick<Props, "bind">): ReactNode {
  return (
    <>
      <FieldGroup label="Verification keys">
        <Segments label="Key source" choices={KEY_SOURCES} {...bind("keySource")} />
      </FieldGroup>
      {bind("keySource").value === "url" ? (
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
