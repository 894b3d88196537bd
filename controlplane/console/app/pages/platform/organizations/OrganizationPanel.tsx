import { type ReactNode, useState } from "react";
import type { Organization, OrganizationLimits, Versioned } from "tessera-sdk";
import { useRead } from "../../../api/read";
import { visible, visibleLines } from "../../../format/text";
import { amountIn } from "../../../parts/limits/amounts";
import { ButtonLink } from "../../../ui/Button";
import { Copyable } from "../../../ui/Copy";
import { useDraft } from "../../../ui/draft";
import { Fact, Facts } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { Panel } from "../../../ui/Modal";
import { Section, Toolbar } from "../../../ui/Page";
import { Time } from "../../../ui/Time";
import { PlansField } from "../PlansField";
import { SuspensionSection } from "./SuspensionSection";

export function OrganizationPanel({ slug, onClose }: { slug: string; onClose: () => void }): ReactNode {
  const read = useRead(["organization", slug], (api, signal) => api.getOrganization(slug, { signal }));
  return (
    <Panel kind="Organization" title={read.data?.data.slug ?? slug} onClose={onClose}>
      <Loaded read={read}>{({ data }) => <OrganizationDetails organization={data} />}</Loaded>
    </Panel>
  );
}

function OrganizationDetails({ organization }: { organization: Organization }): ReactNode {
  const { id, slug, name, billing_address, created_at } = organization;
  const params = { organization: slug };
  // A form must begin with what is stored now, not with what another page has read. A suspension changes the ETag too.
  const limits = useRead(
    ["getOrganizationLimits", id, "to edit", organization.suspension_reason],
    (api, signal) => api.getOrganizationLimits(id, { signal }),
    { isKept: false },
  );
  return (
    <>
      <Facts>
        <Fact name="Name">{visible(name)}</Fact>
        <Fact name="Billing address">
          {billing_address && <span className="whitespace-pre-line">{visibleLines(billing_address)}</span>}
        </Fact>
        <Fact name="Created">
          <Time at={created_at} />
        </Fact>
        <Fact name="ID">
          <Copyable text={id} />
        </Fact>
      </Facts>
      <Toolbar>
        <ButtonLink link={{ to: "/organizations/$organization", params }}>Open organization</ButtonLink>
        <ButtonLink needs="billing:read" link={{ to: "/organizations/$organization/billing", params }}>
          Billing and credit
        </ButtonLink>
        <ButtonLink
          needs="members:write"
          link={{ to: "/organizations/$organization/members", params, search: { new: "" } }}
        >
          Invite member
        </ButtonLink>
      </Toolbar>
      <SuspensionSection organization={organization} />
      <Section
        title="Limits"
        description="These apply to the customer, not to staff. Lowering a limit does not remove tenants or members."
      >
        <Loaded read={limits} skeleton={<Skeleton className="h-72" />}>
          {(stored) => <LimitsForm {...{ id, stored }} />}
        </Loaded>
      </Section>
    </>
  );
}

const COUNT = {
  inputMode: "numeric" as const,
  placeholder: "Unlimited",
  required: false,
  hint: "Leave empty for unlimited.",
};

function LimitsForm({ id, stored }: { id: string; stored: Versioned<OrganizationLimits> }): ReactNode {
  const [ifMatch, setIfMatch] = useState(stored.etag);
  const { tenants, members, plans } = stored.data;
  const [draft, bind] = useDraft({ tenants: String(tenants ?? ""), members: String(members ?? ""), plans });
  const limitOf = (name: "tenants" | "members"): number | null =>
    draft[name].trim() === "" ? null : amountIn(draft[name], name, `/${name}`);
  const body = (): Omit<OrganizationLimits, "revision"> => ({
    tenants: limitOf("tenants"),
    members: limitOf("members"),
    plans: draft.plans,
  });
  return (
    <Form
      submit="Save limits"
      needs="organizations:write"
      send={(api) => api.putOrganizationLimits(id, body(), { ifMatch })}
      done="Limits saved."
      onDone={({ etag }) => setIfMatch(etag)}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField label="Maximum tenants" {...COUNT} {...bind("tenants")} />
        <TextField label="Maximum members" {...COUNT} {...bind("members")} />
      </div>
      <PlansField label="Available plans" {...bind("plans")} />
    </Form>
  );
}
