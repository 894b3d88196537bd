import type { JsonWebKeySet, TokenAlgorithm, TokenIssuer, TokenIssuerPut } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { isRecord, parseJson, type Whole } from "../../api/json";
import { choiceOf, type PolicyChoice, policyMembers } from "../policy/choice";

/** What the claim `aud` must be: a name that the user gives, absent or the tenant, or anything. */
export type AudienceRule = "named" | "tenant" | "any";

export interface IssuerDraft {
  issuer: string;
  keySource: "url" | "set";
  keys_url: string;
  keys: string;
  algorithms: TokenAlgorithm[];
  audienceRule: AudienceRule;
  audience: string;
  audience_claim: string;
  tenant_claim: string;
  username_claim: string;
  client_id_claim: string;
  policy_claim: string;
  /** Separated by commas or spaces. */
  variable_claims: string;
  policy: PolicyChoice;
}

export function audienceRuleOf({ audience, any_audience }: TokenIssuer): AudienceRule {
  if (audience) return "named";
  return any_audience === false ? "tenant" : "any";
}

export function draftOf(former?: TokenIssuer): IssuerDraft {
  // An older issuer accepts any audience although nobody chose that. The form makes the user choose.
  const hasChosenAudience = former && (former.audience || typeof former.any_audience === "boolean");
  return {
    issuer: former?.issuer ?? "",
    keySource: former?.keys ? "set" : "url",
    keys_url: former?.keys_url ?? "",
    keys: former?.keys ? JSON.stringify(former.keys, null, 2) : "",
    algorithms: former?.algorithms ?? ["RS256", "ES256"],
    audienceRule: hasChosenAudience ? audienceRuleOf(former) : "named",
    audience: former?.audience ?? "",
    audience_claim: former?.audience_claim ?? "",
    tenant_claim: former?.tenant_claim ?? "",
    username_claim: former?.username_claim ?? "sub",
    client_id_claim: former?.client_id_claim ?? "",
    policy_claim: former?.policy_claim ?? "",
    variable_claims: former?.variable_claims?.join(", ") ?? "",
    policy: choiceOf(former),
  };
}

/** The API keeps what is left out, so an empty field is sent empty. Throws `InvalidField`. */
export function requestOf(draft: IssuerDraft): Whole<TokenIssuerPut> {
  const { keySource, audienceRule, algorithms } = draft;
  if (algorithms.length === 0) throw new InvalidField("/algorithms", "Choose at least one algorithm.");
  return {
    issuer: draft.issuer,
    keys_url: keySource === "url" ? draft.keys_url : undefined,
    keys: keySource === "set" ? keySetOf(draft.keys) : undefined,
    algorithms,
    audience: audienceRule === "named" ? draft.audience : "",
    any_audience: audienceRule === "named" ? undefined : audienceRule === "any",
    audience_claim: draft.audience_claim,
    tenant_claim: draft.tenant_claim,
    username_claim: draft.username_claim,
    client_id_claim: draft.client_id_claim,
    policy_claim: draft.policy_claim,
    variable_claims: draft.variable_claims.match(/[^\s,]+/g) ?? [],
    ...policyMembers(draft.policy),
  };
}

function keySetOf(text: string): JsonWebKeySet {
  const set = parseJson(text, "/keys");
  if (!isRecord(set) || !Array.isArray(set.keys)) {
    throw new InvalidField("/keys", 'A key set is an object with a list of keys: {"keys": […]}.');
  }
  // The API never shows the value of a shared key. It keeps the former value, but finds that only by `kid`.
  if (set.keys.some((key) => isRecord(key) && key.kty === "oct" && key.k === undefined && key.kid === undefined)) {
    throw new InvalidField("/keys", 'A shared key without a "kid" cannot keep its value. Enter its "k" again.');
  }
  return set;
}
