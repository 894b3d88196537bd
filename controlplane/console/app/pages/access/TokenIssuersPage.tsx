import { Ticket } from "lucide-react";
import type { ReactNode } from "react";
import type { TokenIssuer } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { audienceRuleOf } from "../../parts/issuers/draft";
import { IssuerWarnings } from "../../parts/issuers/IssuerWarnings";
import { PolicyName, PolicySection } from "../../parts/policy/PolicySummary";
import { Badge } from "../../ui/Badge";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { HistoryFacts } from "./HistoryFacts";
import { IssuerEditor } from "./issuers/IssuerEditor";
import type { ObjectKind } from "./objects/kind";
import { ObjectsPage } from "./objects/ObjectsPage";
import { ValueList } from "./ValueList";

const TOKEN_ISSUERS: ObjectKind<TokenIssuer> = {
  noun: "token issuer",
  title: "Token issuers",
  description:
    "Authenticate devices and apps with JWTs from your identity provider, without creating a credential for each.",
  icon: Ticket,
  advice: "Register the service that signs your tokens. A device then sends its token as its password.",
  loss: "Devices that use its tokens will be disconnected and can no longer connect.",
  param: "issuer",
  templateTab: "token_issuers",
  columns: [
    {
      title: "Issuer",
      cell: ({ issuer, warnings = [] }) => (
        <>
          {warnings.length > 0 && <Badge tone="warn">Warning</Badge>} <Mono text={issuer} />
        </>
      ),
    },
    { title: "Algorithms", cell: ({ algorithms = [] }) => algorithms.join(", "), width: "w-36", from: "md" },
    { title: "Policy", cell: (issuer) => <PolicyName of={issuer} />, width: "w-36", from: "sm" },
  ],
  list: (api, ...request) => api.listTokenIssuers(...request),
  get: (api, ...request) => api.getTokenIssuer(...request),
  remove: (api, tenant, name) => api.deleteTokenIssuer(tenant, name, APPLIED),
  Details: IssuerDetails,
  Editor: IssuerEditor,
};

export function TokenIssuersPage(): ReactNode {
  return <ObjectsPage kind={TOKEN_ISSUERS} />;
}

function IssuerDetails({ object: issuer }: { object: TokenIssuer }): ReactNode {
  const { keys, keys_url, algorithms = [], username_claim = "sub", client_id_claim, policy_claim } = issuer;
  return (
    <>
      <IssuerWarnings issuer={issuer} />
      <Facts>
        <Fact name="Issuer">
          <Copyable text={issuer.issuer} wraps />
        </Fact>
        <Fact name="Audience">
          <Audience issuer={issuer} />
        </Fact>
        <Fact name="Keys">
          {keys_url ? (
            <Copyable text={keys_url} wraps />
          ) : (
            <ValueList values={keys?.keys?.map(({ kid, kty }, index) => `${kid ?? `Key ${index + 1}`} (${kty})`)} />
          )}
        </Fact>
        <Fact name="Algorithms">{algorithms.join(", ")}</Fact>
        <Fact name="Username claim">
          <Mono text={username_claim} wraps />
        </Fact>
        <Fact name="Claim with the audience">
          {issuer.audience_claim && <Mono text={issuer.audience_claim} wraps />}
        </Fact>
        <Fact name="Tenant claim">{issuer.tenant_claim && <Mono text={issuer.tenant_claim} wraps />}</Fact>
        <Fact name="Client ID claim">{client_id_claim && <Mono text={client_id_claim} wraps />}</Fact>
        <Fact name="Policy claim">{policy_claim && <Mono text={policy_claim} wraps />}</Fact>
        <Fact name="Variable claims">
          <ValueList values={issuer.variable_claims} />
        </Fact>
        <HistoryFacts of={issuer} />
      </Facts>
      <PolicySection of={issuer} />
    </>
  );
}

function Audience({ issuer }: { issuer: TokenIssuer }): ReactNode {
  const { slug } = useTenant();
  if (issuer.audience) return <Copyable text={issuer.audience} wraps />;
  if (audienceRuleOf(issuer) === "any") return "Not checked";
  return (
    <>
      None, or <Mono text={`tessera:${slug}`} wraps />
    </>
  );
}
