import { Link, Navigate, useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Membership, Plan, Tenant, Tessera } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useCaller } from "../../api/context";
import { useRead } from "../../api/read";
import { visible } from "../../format/text";
import { FirstPlanField } from "../../parts/tenants/fields";
import { withFreeSlug } from "../../parts/tenants/slug";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";
import { Entrance } from "./Entrance";

/** An organization may choose from no more plans than a user can compare. */
const PLANS_SHOWN_MAX = 20;

/** An organization's first tenant, which is all that stands between a sign-up and the first device. */
export function WelcomePage(): ReactNode {
  const caller = useCaller();
  const memberships = caller.kind === "user" ? caller.user.memberships : [];
  const membership = memberships.find(({ scopes }) => scopes.includes("tenants:create"));
  return membership ? <Welcome membership={membership} /> : <Navigate to="/" replace />;
}

function Welcome({ membership }: { membership: Membership }): ReactNode {
  const { organization, slug, name } = membership;
  const read = useRead(["firstTenantOffers", organization], (api, signal) => readOffers(api, organization, signal), {
    isKept: false,
  });
  const toOrganization = { to: "/organizations/$organization", params: { organization: slug } } as const;
  if (read.data === null) return <Navigate {...toOrganization} replace />;
  return (
    <Entrance
      title="Create your first tenant"
      description="A tenant is an isolated MQTT broker with its own devices, topics and limits."
      footer={
        <Link {...toOrganization} className="link wrap-anywhere">
          Skip and go to {visible(name)}
        </Link>
      }
    >
      <Loaded read={read} skeleton={<Skeleton className="h-58" />}>
        {(offers) =>
          offers?.[0] ? (
            <TenantForm {...{ membership, offers }} proposedPlan={offers[0].slug} />
          ) : (
            <Notice tone="warn">Your organization cannot create tenants yet. Contact support.</Notice>
          )
        }
      </Loaded>
    </Entrance>
  );
}

/** The plans to choose from, those without prices first. Gives `null` if the organization has a tenant. */
async function readOffers(api: Tessera, organization: string, signal: AbortSignal): Promise<Plan[] | null> {
  const [tenants, { data: limits }] = await Promise.all([
    api.listTenants({ organization, limit: 1, signal }).page(),
    api.getOrganizationLimits(organization, { signal }),
  ]);
  if (tenants.data.length > 0) return null;
  if (limits.tenants === 0) return [];
  const offers = await Promise.all(
    limits.plans.slice(0, PLANS_SHOWN_MAX).map(async (slug) => (await api.getPlan(slug, { signal })).data),
  );
  const rank = ({ slug, prices }: Plan): number => (prices ? 2 : slug === "free" ? 0 : 1);
  return offers.toSorted((one, other) => rank(one) - rank(other));
}

function TenantForm(props: { membership: Membership; offers: readonly Plan[]; proposedPlan: string }): ReactNode {
  const { membership, offers, proposedPlan } = props;
  const navigate = useNavigate();
  const [draft, bind] = useDraft({ slug: membership.slug, plan: proposedPlan });
  const create = async (api: Tessera): Promise<Tenant> =>
    (await withFreeSlug(draft.slug, api.createTenant({ ...draft, organization: membership.organization }, APPLIED)))
      .data;
  return (
    <Form
      send={create}
      onDone={({ slug }) => navigate({ to: "/tenants/$tenant/start", params: { tenant: slug }, replace: true })}
      submit="Create tenant"
      isForBrowser
    >
      <TextField
        label="Name"
        hint="Use lowercase letters, digits and hyphens. The name prefixes your devices' usernames and cannot be changed."
        isMono
        autoFocus
        {...bind("slug")}
      />
      <FirstPlanField plans={offers} {...bind("plan")} />
    </Form>
  );
}
