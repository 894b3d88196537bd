import { Outlet, useParams } from "@tanstack/react-router";
import { Lock } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { organizationScopes, platformScopes } from "../api/caller";
import { OrganizationContext, TenantContext, useCaller } from "../api/context";
import { useRead } from "../api/read";
import { Empty } from "../ui/Empty";
import { isUnusable } from "../ui/Loaded";
import { Page } from "../ui/Page";
import { FailedScreen } from "./errors";
import { Frame } from "./Frame";
import { setLastTenant } from "./lastTenant";
import { ACCOUNT_TOPICS, ORGANIZATION_TOPICS, PLATFORM_TOPICS, TENANT_TOPICS } from "./navigation";
import { OrganizationSuspensionBanner } from "./OrganizationSuspensionBanner";
import { SuspensionBanner } from "./SuspensionBanner";

/** A spend limit or an operator can suspend a tenant at any time. */
const TENANT_REFRESH_MS = 15_000;

export function TenantArea(): ReactNode {
  const caller = useCaller();
  const { tenant: name } = useParams({ from: "/signed-in/tenants/$tenant" });
  const read = useRead(["tenant", name], (api, signal) => api.getTenant(name, { signal }), {
    refreshMs: TENANT_REFRESH_MS,
  });
  const tenant = read.data?.data;
  useEffect(() => tenant && setLastTenant(caller, tenant.id), [caller, tenant]);
  if (isUnusable(read)) return <FailedScreen read={read} />;
  if (!tenant) return null;
  // The key discards all state of the pages when the tenant changes, so nothing of one tenant shows in another.
  return (
    <TenantContext key={tenant.id} value={tenant}>
      <Frame
        area={{ kind: "Tenant", name: tenant.slug, params: { tenant: name }, topics: TENANT_TOPICS }}
        scopes={organizationScopes(caller, tenant.organization)}
        organization={tenant.organization ?? undefined}
      >
        <SuspensionBanner />
        <Outlet />
      </Frame>
    </TenantContext>
  );
}

export function OrganizationArea(): ReactNode {
  const caller = useCaller();
  const { organization: name } = useParams({ from: "/signed-in/organizations/$organization" });
  const read = useRead(["organization", name], (api, signal) => api.getOrganization(name, { signal }));
  const organization = read.data?.data;
  if (isUnusable(read)) return <FailedScreen read={read} />;
  if (!organization) return null;
  return (
    <OrganizationContext key={organization.id} value={organization}>
      <Frame
        area={{
          kind: "Organization",
          name: organization.name,
          params: { organization: name },
          topics: ORGANIZATION_TOPICS,
        }}
        scopes={organizationScopes(caller, organization.id)}
      >
        {organization.suspension_reason && <OrganizationSuspensionBanner id={organization.id} />}
        <Outlet />
      </Frame>
    </OrganizationContext>
  );
}

export function PlatformArea(): ReactNode {
  const scopes = platformScopes(useCaller());
  const isAllowed = scopes.length > 0;
  return (
    <Frame
      area={{ kind: "Platform", name: location.host, params: {}, topics: isAllowed ? PLATFORM_TOPICS : [] }}
      scopes={scopes}
    >
      {isAllowed ? (
        <Outlet />
      ) : (
        <Page title="Platform">
          <Empty icon={Lock} title="Permission required">
            These pages require a platform role. Ask a platform administrator for access.
          </Empty>
        </Page>
      )}
    </Frame>
  );
}

export function AccountArea(): ReactNode {
  const caller = useCaller();
  const name = caller.kind === "user" ? caller.user.name : caller.key.name;
  return (
    <Frame area={{ kind: "Account", name, params: {}, topics: ACCOUNT_TOPICS }} scopes={platformScopes(caller)}>
      <Outlet />
    </Frame>
  );
}
