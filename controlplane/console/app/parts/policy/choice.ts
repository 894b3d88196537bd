import type { Policy } from "tessera-sdk";
import { DEVICE_STATEMENTS } from "./presets";
import { draftOf, type StatementsDraft, statementsOf } from "./statements";

export const OWN_STATEMENTS_POINTER = "/policy/statements";

/** A credential, token issuer, certificate authority or login webhook, or a request that writes one. */
export interface HasPolicy {
  policy?: Policy | null;
  policy_name?: string | null;
  everything?: boolean;
}

/** What the fields for a policy hold. Name and statements both stay while the user tries the other source. */
export interface PolicyChoice {
  /** A new login begins as `unchosen`, which the API refuses once the tenant has a policy. */
  source: "unchosen" | "everything" | "shared" | "own";
  name: string;
  statements: StatementsDraft;
}

export function choiceOf(stored?: HasPolicy): PolicyChoice {
  const { policy, policy_name } = stored ?? {};
  return {
    // A response has the statements of a shared policy too.
    source: policy_name ? "shared" : policy ? "own" : stored ? "everything" : "unchosen",
    name: policy_name ?? "",
    statements: draftOf(policy?.statements ?? DEVICE_STATEMENTS),
  };
}

/** The members of a request. */
export function policyMembers({ source, name, statements }: PolicyChoice): {
  policy: Policy | undefined;
  policy_name: string | undefined;
  everything: true | undefined;
} {
  return {
    policy: source === "own" ? { statements: statementsOf(statements, OWN_STATEMENTS_POINTER) } : undefined,
    policy_name: source === "shared" ? name : undefined,
    everything: source === "everything" || undefined,
  };
}
