import { ShieldCheck, Ticket } from "lucide-react";
import type { ReactNode } from "react";
import { draftOf as issuerDraftOf, requestOf } from "../../parts/issuers/draft";
import { IssuerFields } from "../../parts/issuers/IssuerFields";
import { IssuerWarnings } from "../../parts/issuers/IssuerWarnings";
import { PolicyField } from "../../parts/policy/PolicyField";
import { PolicyName } from "../../parts/policy/PolicySummary";
import { DEVICE_STATEMENTS } from "../../parts/policy/presets";
import { StatementLines } from "../../parts/policy/StatementLines";
import { StatementsField } from "../../parts/policy/StatementsField";
import { draftOf, statementsOf } from "../../parts/policy/statements";
import { Badge } from "../../ui/Badge";
import { useDraft } from "../../ui/draft";
import { TextField } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Prose } from "../../ui/Prose";
import type { EditorProps, EntryKind } from "./kind";

export const POLICIES: EntryKind<"policies"> = {
  member: "policies",
  noun: "policy",
  title: "Policies",
  icon: ShieldCheck,
  description: "Credentials in each tenant can use these policies by name.",
  loss: "It is deleted in every tenant. A tenant in which it is still in use keeps it, and is listed as failed.",
  columns: [{ title: "Statements", cell: (policy) => <StatementLines policy={policy} /> }],
  Editor: PolicyEditor,
};

export const ISSUERS: EntryKind<"token_issuers"> = {
  member: "token_issuers",
  noun: "token issuer",
  title: "Token issuers",
  icon: Ticket,
  description: "Accept JWTs from one identity provider in all tenants. A token opens only the tenant that it names.",
  loss: "In every tenant, devices that use its tokens are disconnected and can no longer connect.",
  columns: [
    {
      title: "Issuer",
      cell: ({ issuer, warnings = [] }) => (
        <>
          {warnings.length > 0 && <Badge tone="warn">Warning</Badge>} <Mono text={issuer} />
        </>
      ),
    },
    { title: "Policy", width: "w-36", from: "sm", cell: (issuer) => <PolicyName of={issuer} /> },
  ],
  Editor: IssuerEditor,
};

function PolicyEditor({ stored, form }: EditorProps<"policies">): ReactNode {
  const [{ statements }, bind] = useDraft({ statements: draftOf(stored?.statements ?? DEVICE_STATEMENTS) });
  return form(
    () => ({ statements: statementsOf(statements, "/statements") }),
    <StatementsField {...bind("statements")} />,
  );
}

/** What the API shows for an issuer that has no audience of its own. */
const AUDIENCE_OF_EACH_TENANT = "tessera:{tenant}";

function IssuerEditor({ template, stored, form }: EditorProps<"token_issuers">): ReactNode {
  const [draft, bind] = useDraft({
    ...issuerDraftOf(stored),
    audience: stored?.audience === AUDIENCE_OF_EACH_TENANT ? "" : (stored?.audience ?? ""),
  });
  const audience = (
    <TextField
      label="Audience"
      hint={
        <Prose text="Needs a tenant claim. Without it, a token's `aud` must be `tessera:` followed by the name of its tenant." />
      }
      isOptional
      isMono
      {...bind("audience")}
    />
  );
  return form(
    () => ({ ...requestOf(draft), audience: draft.audience, any_audience: undefined }),
    <>
      {stored && <IssuerWarnings issuer={stored} />}
      <IssuerFields bind={bind} audience={audience} />
      <PolicyField {...bind("policy")} policies={Object.values(template.policies)} />
    </>,
  );
}
