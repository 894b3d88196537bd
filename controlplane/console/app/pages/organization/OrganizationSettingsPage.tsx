import { useNavigate } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import type { Organization, Versioned } from "tessera-sdk";
import { platformScopes } from "../../api/caller";
import { useCaller, useHasScope, useOrganization } from "../../api/context";
import { useRead } from "../../api/read";
import { formatDate } from "../../format/time";
import { formatLimit } from "../../parts/limits/amounts";
import { useOrganizationLimits } from "../../parts/organizations/limits";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { useDraft } from "../../ui/draft";
import { Fact, Facts } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { TextArea, TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Page, Section, Toolbar } from "../../ui/Page";
import { OWNER_SCOPE } from "./rights";
import { SingleSignOnSection } from "./SingleSignOnSection";

export function OrganizationSettingsPage(): ReactNode {
  const organization = useOrganization();
  const { id, slug, created_at } = organization;
  // A form must begin with what is stored now, and needs its ETag.
  const read = useRead(["getOrganization", id, "to edit"], (api, signal) => api.getOrganization(id, { signal }), {
    isKept: false,
  });
  return (
    <Page title="Settings" description="Manage this organization's details, security and limits.">
      <div className="flex max-w-2xl flex-col gap-8">
        <Card>
          <Loaded read={read} skeleton={<Skeleton className="h-64" />}>
            {(stored) => <NameAndAddress stored={stored} />}
          </Loaded>
        </Card>
        <OrganizationAllowance organization={organization} />
        <SingleSignOnSection />
        <Section title="API identifiers">
          <Card>
            <Facts>
              <Fact name="Short name">
                <Copyable text={slug} />
              </Fact>
              <Fact name="ID">
                <Copyable text={id} />
              </Fact>
              <Fact name="Created">{formatDate(created_at)}</Fact>
            </Facts>
          </Card>
        </Section>
        <Deletion organization={organization} />
      </div>
    </Page>
  );
}

function NameAndAddress({ stored }: { stored: Versioned<Organization> }): ReactNode {
  const { id, name, billing_address, tax_id } = stored.data;
  const [ifMatch, setIfMatch] = useState(stored.etag);
  const [draft, bind] = useDraft({ name, billing_address: billing_address ?? "", tax_id: tax_id ?? "" });
  const disabled = !useHasScope(OWNER_SCOPE);
  const patch = {
    name: draft.name.trim(),
    billing_address: draft.billing_address.trim() || null,
    tax_id: draft.tax_id.trim() || null,
  };
  return (
    <Form
      submit="Save"
      needs={OWNER_SCOPE}
      send={(api) => api.patchOrganization(id, patch, { ifMatch })}
      done="Organization saved."
      onDone={({ etag }) => setIfMatch(etag)}
    >
      <TextField label="Name" disabled={disabled} {...bind("name")} />
      <TextArea label="Billing address" isOptional disabled={disabled} {...bind("billing_address")} />
      <TextField
        label="Tax ID"
        hint="Shown on invoices, such as a VAT number."
        isOptional
        disabled={disabled}
        {...bind("tax_id")}
      />
    </Form>
  );
}

function OrganizationAllowance({ organization: { id, slug } }: { organization: Organization }): ReactNode {
  const read = useOrganizationLimits(id);
  const change = platformScopes(useCaller()).includes("organizations:write") && (
    <ButtonLink link={{ to: "/platform/organizations", search: { organization: slug } }}>Change limits</ButtonLink>
  );
  return (
    <Section title="Limits" description="Contact support to raise these limits." actions={change}>
      <Card>
        <Loaded read={read} skeleton={<Skeleton className="h-20" />}>
          {({ data }) => (
            <Facts>
              <Fact name="Tenants">{formatLimit(data.tenants, "tenants")}</Fact>
              <Fact name="Members">{formatLimit(data.members, "members")}</Fact>
              <Fact name="Available plans">{data.plans.join(", ") || undefined}</Fact>
            </Facts>
          )}
        </Loaded>
      </Card>
    </Section>
  );
}

function Deletion({ organization: { id, slug } }: { organization: Organization }): ReactNode {
  const navigate = useNavigate();
  const isOfPlatform = platformScopes(useCaller()).length > 0;
  const button = (
    <ConfirmButton
      label="Delete organization"
      title="Delete this organization?"
      name={slug}
      needs={OWNER_SCOPE}
      send={(api) => api.deleteOrganization(id)}
      done="Organization deleted."
      onDone={() => navigate({ to: isOfPlatform ? "/platform/organizations" : "/account" })}
    >
      <p>
        Its memberships, invitations, API keys and identity providers are deleted with it. Its members keep their
        accounts.
      </p>
    </ConfirmButton>
  );
  return (
    <Section title="Delete" description="An owner can delete the organization once it has no tenants.">
      <Toolbar>{button}</Toolbar>
    </Section>
  );
}
