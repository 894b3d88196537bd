import { useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { NodeData, Plan, UnknownTenant } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { formatNumber } from "../../format/numbers";
import { usePlans } from "../../parts/limits/reads";
import { PlanField, TenantNameField } from "../../parts/tenants/fields";
import { proposedPlan } from "../../parts/tenants/plans";
import { withFreeSlug } from "../../parts/tenants/slug";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Section, Toolbar } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";

const COLUMNS: readonly Column<NodeData>[] = [
  { title: "Node", cell: ({ node }) => <Mono text={node} /> },
  { title: "Sessions", width: "w-20", isNumber: true, cell: ({ sessions }) => formatNumber(sessions) },
  { title: "Queued", width: "w-20", isNumber: true, cell: ({ queued_messages }) => formatNumber(queued_messages) },
  {
    title: "Retained",
    width: "w-24",
    isNumber: true,
    cell: ({ retained_messages }) => formatNumber(retained_messages),
  },
];

export function UnknownTenantPanel({
  tenant: { id, nodes },
  onClose,
}: {
  tenant: UnknownTenant;
  onClose: () => void;
}): ReactNode {
  return (
    <Panel kind="Unknown tenant" title={id} onClose={onClose}>
      <Table label="Data on each node" columns={COLUMNS} rows={nodes} rowKey={({ node }) => node} />
      <Section
        title="Adopt"
        description="The tenant keeps its sessions and messages, but its devices need new credentials. If you have a backup of it, restore that instead."
      >
        <Loaded read={usePlans()}>{(plans) => <AdoptionForm {...{ id, plans }} />}</Loaded>
      </Section>
      <Section title="Delete" description="Free up storage if the tenant is no longer needed.">
        <Toolbar>
          <ConfirmButton
            label="Delete data"
            title="Delete this tenant's data?"
            name={id}
            needs="tenants:manage"
            send={(api) => api.deleteUnknownTenant(id)}
            done="Deletion started."
            onDone={onClose}
          >
            <p>Its sessions, queued messages and retained messages are deleted on every node. This cannot be undone.</p>
          </ConfirmButton>
        </Toolbar>
      </Section>
    </Panel>
  );
}

function AdoptionForm({ id, plans }: { id: string; plans: readonly Plan[] }): ReactNode {
  const navigate = useNavigate();
  const [draft, bind] = useDraft({ slug: "", plan: proposedPlan(plans) });
  return (
    <Form
      submit="Adopt tenant"
      needs="tenants:manage"
      send={(api) => withFreeSlug(draft.slug, api.adoptUnknownTenant(id, draft, APPLIED))}
      done="Tenant adopted."
      onDone={({ data }) =>
        navigate({ to: "/tenants/$tenant/credentials", params: { tenant: data.slug }, replace: true })
      }
    >
      <TenantNameField {...bind("slug")} />
      <PlanField plans={plans} {...bind("plan")} />
    </Form>
  );
}
