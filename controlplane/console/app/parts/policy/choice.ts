import type { Policy } from "tessera-sdk";
import { DEVICE_STATEMENTS } from "./presets";
import { draftOf, type StatementsDraft, statementsOf } from "./statements";

export const OWN_STATEMENTS_POINTER = "/policy/statements";

/** A credential, token issuer, certificate authority or login webhook, or a request that writes one. */
export interface HasPolicy {
  policy?: Policy | null;
  policy_name?: string | null;
}

/** What the fields for a policy hold. Name and statements both stay while the user tries the other source. */
export interface PolicyChoice {
  source: "none" | "shared" | "own";
  name: string;
  statements: StatementsDraft;
}

export function choiceOf({ policy, policy_name }: HasPolicy = {}): PolicyChoice {
  return {
    // A response has the statements of a shared policy too.
    source: policy_name ? "shared" : policy ? "own" : "none",
    name: policy_name ?? "",
    statements: draftOf(policy?.statements ?? DEVICE_STATEMENTS),
  };
}

/** The members of a request. In a merge patch, only `null` removes a policy. */
export function policyMembers(choice: PolicyChoice): {
  policy: Policy | null | undefined;
  policy_name: string | undefined;
} {
  switch (choice.source) {
    case "none":
      return { policy: null, policy_name: undefined };
    case "shared":
      return { policy: undefined, policy_name: choice.name };
    case "own":
      return {
        policy: { statements: statementsOf(choice.statements, OWN_STATEMENTS_POINTER) },
        policy_name: undefined,
      };
  }
}
