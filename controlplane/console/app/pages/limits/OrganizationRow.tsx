import { Link } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { visible } from "../../format/text";
import { OrganizationField } from "../../parts/organizations/OrganizationField";
import { Form } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

const SCOPE = "tenants:manage";

export function OrganizationRow({ tenant, etag }: TenantProps): ReactNode {
  const move = useHasScope(SCOPE) && (
    <EditButton id="organization" label="Move tenant" needs={SCOPE}>
      {(close) => <MoveForm tenant={tenant} etag={etag} onClose={close} />}
    </EditButton>
  );
  return (
    <SettingRow title="Organization" control={move}>
      {tenant.organization ? <Owner id={tenant.organization} /> : "This tenant does not belong to an organization."}
    </SettingRow>
  );
}

function Owner({ id }: { id: string }): ReactNode {
  const enabled = useHasScope("organizations:read");
  const { data: owner, isLoading } = useRead(
    ["organization", id],
    (api, signal) => api.getOrganization(id, { signal }),
    { enabled },
  );
  if (isLoading) return <Skeleton className="h-5 w-32" />;
  if (!owner) return <Mono text={id} wraps />;
  return (
    <Link to="/organizations/$organization" params={{ organization: owner.data.slug }} className="link">
      {visible(owner.data.name)}
    </Link>
  );
}

function MoveForm({ tenant, etag, onClose }: TenantProps & { onClose: () => void }): ReactNode {
  const [ifMatch] = useState(etag);
  const [slug, setSlug] = useState("");
  const [hasNoOwner, setHasNoOwner] = useState(false);
  return (
    <Form
      submit="Move tenant"
      send={(api) =>
        api.putTenantOrganization(tenant.id, { organization: hasNoOwner ? null : slug.trim() }, { ifMatch })
      }
      done="Tenant moved."
      onDone={(written) => {
        rememberTenant(written);
        onClose();
      }}
      onCancel={onClose}
    >
      <p className="text-muted">
        Members of the current organization lose access, and the tenant's spend limit is removed. Credentials and API
        keys keep working, so delete any that those members know.
      </p>
      <OrganizationField
        label="New owner"
        hint="The organization's short name or ID."
        pointer="/organization"
        disabled={hasNoOwner}
        value={slug}
        onChange={setSlug}
      />
      <Checkbox label="No organization" value={hasNoOwner} onChange={setHasNoOwner} />
    </Form>
  );
}
