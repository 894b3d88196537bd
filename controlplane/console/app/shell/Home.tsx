import { type LinkProps, Navigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Tessera } from "tessera-sdk";
import { type Caller, platformScopes } from "../api/caller";
import { useCaller } from "../api/context";
import { isRequirementUnmet, unlessMissing } from "../api/failure";
import { useRead } from "../api/read";
import { FailedScreen } from "./errors";
import { lastTenant } from "./lastTenant";

/** Leads to the page on which the caller most likely wants to begin. */
export function Home(): ReactNode {
  const caller = useCaller();
  const read = useRead(["home"], (api) => findHome(api, caller), { isKept: false });
  if (read.isError) return <FailedScreen read={read} />;
  return read.data && <Navigate {...read.data} replace />;
}

async function findHome(api: Tessera, caller: Caller): Promise<LinkProps> {
  const isOfPlatform = platformScopes(caller).length > 0;
  if (caller.kind === "key") {
    const { tenant, organization } = caller.key;
    if (tenant) return tenantLink(tenant.slug);
    if (!organization) return { to: "/platform" };
    return { to: "/organizations/$organization", params: { organization: organization.slug } };
  }
  const last = lastTenant(caller);
  const known = last && (await unlessMissing(api.getTenant(last)).catch(ignoreUnmetRequirement));
  if (known) return tenantLink(known.data.slug);
  const organization = caller.user.memberships[0];
  if (!organization) return { to: isOfPlatform ? "/platform" : "/account" };
  const [first] = (await api.listTenants({ organization: organization.organization, limit: 1 }).page()).data;
  if (first) return tenantLink(first.slug);
  if (organization.scopes.includes("tenants:create")) return { to: "/welcome" };
  return { to: "/organizations/$organization", params: { organization: organization.slug } };
}

function ignoreUnmetRequirement(error: unknown): null {
  if (isRequirementUnmet(error)) return null;
  throw error;
}

function tenantLink(tenant: string): LinkProps {
  return { to: "/tenants/$tenant", params: { tenant } };
}
