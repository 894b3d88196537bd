import type { ReactNode } from "react";
import type { TokenIssuer } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { draftOf, type IssuerDraft, requestOf } from "../../../parts/issuers/draft";
import { IssuerFields } from "../../../parts/issuers/IssuerFields";
import { IssuerWarnings } from "../../../parts/issuers/IssuerWarnings";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { type Bind, useDraft } from "../../../ui/draft";
import { RadioField, TextField } from "../../../ui/fields";
import { Prose } from "../../../ui/Prose";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";

export function IssuerEditor(props: EditorProps<TokenIssuer>): ReactNode {
  const former = props.former?.data;
  const [draft, bind] = useDraft(draftOf(former));
  return (
    <ObjectForm
      {...props}
      put={(api, tenant, name, options) => api.putTokenIssuer(tenant, name, requestOf(draft), options)}
    >
      {former && <IssuerWarnings issuer={former} />}
      <IssuerFields bind={bind} audience={<AudienceFields bind={bind} />} />
      <PolicyField {...bind("policy")} />
    </ObjectForm>
  );
}

function AudienceFields({ bind }: { bind: Bind<IssuerDraft> }): ReactNode {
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
      {bind("audienceRule").value === "named" && <TextField label="Audience" isMono {...bind("audience")} />}
    </>
  );
}
