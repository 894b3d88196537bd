import { ShieldCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { SharedPolicy } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { StatementLines } from "../../parts/policy/StatementLines";
import { StatementList } from "../../parts/policy/StatementList";
import { Facts } from "../../ui/Facts";
import { Section } from "../../ui/Page";
import { HistoryFacts } from "./HistoryFacts";
import type { ObjectKind } from "./objects/kind";
import { ObjectsPage } from "./objects/ObjectsPage";
import { PolicyTest } from "./PolicyTest";
import { PolicyColumns } from "./policies/PolicyColumns";
import { PolicyEditor } from "./policies/PolicyEditor";
import { RenameButton } from "./policies/RenameButton";

const POLICIES: ObjectKind<SharedPolicy> = {
  noun: "policy",
  title: "Policies",
  description: "Control which topics devices can publish and subscribe to. Credentials can share a policy.",
  icon: ShieldCheck,
  advice: "Without a policy, a device can use every topic. A single policy can restrict each device to its own topics.",
  loss: "This cannot be undone. A policy cannot be deleted while it is in use.",
  param: "policy",
  templateTab: "policies",
  hasWidePanel: true,
  columns: [{ title: "Statements", cell: (policy) => <StatementLines policy={policy} /> }],
  list: (api, ...request) => api.listPolicies(...request),
  get: (api, ...request) => api.getPolicy(...request),
  remove: (api, tenant, name) => api.deletePolicy(tenant, name, APPLIED),
  Details: PolicyDetails,
  Editor: PolicyEditor,
  Actions: RenameButton,
};

export function PoliciesPage(): ReactNode {
  return <ObjectsPage kind={POLICIES} />;
}

function PolicyDetails({ object: policy }: { object: SharedPolicy }): ReactNode {
  return (
    <PolicyColumns aside={<PolicyTest policy={{ statements: policy.statements }} />}>
      <Section title="Statements" description="Anything not allowed is denied. Deny overrides Allow.">
        <StatementList statements={policy.statements} />
      </Section>
      <Facts>
        <HistoryFacts of={policy} />
      </Facts>
    </PolicyColumns>
  );
}
