import { useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Plan } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useSearchParam } from "../../api/search";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { usePlans } from "../limits/reads";
import { OrganizationField } from "../organizations/OrganizationField";
import { TemplateField, useTemplateNames } from "../templates/TemplateField";
import { FirstPlanField, TenantNameField } from "./fields";
import { proposedPlan } from "./plans";
import { withFreeSlug } from "./slug";

interface Props {
  /** The id of its owner. Without one, the form asks for it. */
  organization?: string;
  /** The plans to choose from, unless all may be chosen. */
  allowedPlans?: readonly string[];
  onClose: () => void;
}

/** Creates a tenant, and leads on to connecting its first device. */
export function NewTenantPanel({ allowedPlans, ...props }: Props): ReactNode {
  const read = usePlans();
  return (
    <Panel title="New tenant" onClose={props.onClose}>
      <Loaded read={read} skeleton={<Skeleton className="h-72" />}>
        {(all) => {
          const plans = all.filter(({ slug }) => allowedPlans?.includes(slug) ?? true);
          if (plans.length > 0) return <TenantForm {...props} plans={plans} />;
          return <Notice tone="warn">No plans are available to this organization. Contact support.</Notice>;
        }}
      </Loaded>
    </Panel>
  );
}

function TenantForm({ organization, plans, onClose }: Props & { plans: readonly Plan[] }): ReactNode {
  const navigate = useNavigate();
  const templates = useTemplateNames(organization).data ?? [];
  const [template = ""] = useSearchParam("template");
  const [draft, bind] = useDraft({
    slug: "",
    plan: proposedPlan(plans),
    organization: organization ?? "",
    spread: false,
    template,
  });
  const body = {
    ...draft,
    organization: draft.organization.trim() || undefined,
    spread: draft.spread || undefined,
    template: draft.template || undefined,
  };
  return (
    <Form
      submit="Create tenant"
      needs="tenants:create"
      send={(api) => withFreeSlug(body.slug, api.createTenant(body, APPLIED))}
      done="Tenant created."
      onDone={({ data }) => navigate({ to: "/tenants/$tenant/start", params: { tenant: data.slug }, replace: true })}
      onCancel={onClose}
    >
      <TenantNameField autoFocus {...bind("slug")} />
      {templates.length > 0 && <TemplateField names={templates} {...bind("template")} />}
      <FirstPlanField plans={plans} {...bind("plan")} />
      {organization === undefined && (
        <OrganizationField
          label="Organization"
          isOptional
          hint="The owning organization's short name. Leave empty for a tenant managed only by staff."
          {...bind("organization")}
        />
      )}
      {organization === undefined && (
        <Checkbox
          label="Spread across all nodes"
          hint="For a tenant that is too large for three nodes. Its stored messages cost more. This cannot be undone."
          {...bind("spread")}
        />
      )}
    </Form>
  );
}
