import type { LinkProps } from "@tanstack/react-router";
import type {
  ApiKey,
  ApiKeyCreate,
  ApiKeyWithSecret,
  Organization,
  OrganizationKeyCreate,
  Pager,
  PlatformRole,
  Result,
  Role,
  Tenant,
  Tessera,
} from "tessera-sdk";
import type { PageOptions } from "../../api/list";
import { ALL_SCOPES, isViewerRole, type Scope } from "../../parts/scopes/scopes";

/** A request for a key whose owner can give the roles `R` and the scopes `S`. */
export type KeyRequest<R extends Role = Role, S extends Scope = Scope> = Pick<ApiKeyCreate, "name" | "expires_at"> & {
  role: R;
  scopes?: S[] | undefined;
};

export interface KeyRole<R extends Role, S extends Scope> {
  role: R;
  hint: string;
  scopes: readonly S[];
}

/** A tenant, an organization or the platform, with all in which their API keys differ. */
export interface KeyOwner<R extends Role = Role, S extends Scope = Scope> {
  id: string;
  description: string;
  writeScope: string;
  viewer: KeyRole<R, S>;
  admin: KeyRole<R, S>;
  /** The scopes that a key has only if they are chosen one by one. */
  extraScopes: readonly S[];
  auditLog: LinkProps;
  list(api: Tessera, options: PageOptions): Pager<ApiKey>;
  get(api: Tessera, key: string, signal: AbortSignal): Promise<Result<ApiKey>>;
  create(api: Tessera, request: KeyRequest<R, S>): Promise<Result<ApiKeyWithSecret>>;
  remove(api: Tessera, key: string): Promise<unknown>;
}

type TenantRole = ApiKeyCreate["role"];
type TenantScope = NonNullable<ApiKeyCreate["scopes"]>[number];
type OrganizationScope = NonNullable<OrganizationKeyCreate["scopes"]>[number];

const TENANT_VIEWER: KeyRole<TenantRole, TenantScope> = {
  role: "tenant-viewer",
  hint: "Reads clients, credentials, events and usage, but no messages. Changes nothing.",
  scopes: [
    "tenants:read",
    "credentials:read",
    "events:read",
    "api_keys:read",
    "quotas:read",
    "plans:read",
    "usage:read",
  ],
};

const TENANT_ADMIN: KeyRole<TenantRole, TenantScope> = {
  role: "tenant-admin",
  hint: "Also changes settings, credentials and keys, and reads and sends messages.",
  scopes: [
    ...TENANT_VIEWER.scopes,
    "tenants:write",
    "credentials:write",
    "tokens:write",
    "messages:read",
    "messages:write",
    "api_keys:write",
    "audit:read",
  ],
};

export function tenantKeys({ id, slug }: Tenant): KeyOwner<TenantRole, TenantScope> {
  return {
    id,
    description:
      "With an API key, your programs manage this tenant through the REST API. Devices use credentials instead.",
    writeScope: "api_keys:write",
    viewer: TENANT_VIEWER,
    admin: TENANT_ADMIN,
    extraScopes: [],
    auditLog: { to: "/tenants/$tenant/audit-log", params: { tenant: slug } },
    list: (api, options) => api.listApiKeys(id, options),
    get: (api, key, signal) => api.getApiKey(id, key, { signal }),
    create: (api, request) => api.createApiKey(id, request),
    remove: (api, key) => api.deleteApiKey(id, key),
  };
}

export function organizationKeys({ id, slug }: Organization): KeyOwner<TenantRole, OrganizationScope> {
  return {
    id,
    description: "With one of these keys, your programs manage all tenants of this organization through the REST API.",
    writeScope: "organization_api_keys:write",
    viewer: { ...TENANT_VIEWER, scopes: [...TENANT_VIEWER.scopes, "organizations:read"] },
    admin: { ...TENANT_ADMIN, scopes: [...TENANT_ADMIN.scopes, "organizations:read"] },
    extraScopes: ["tenants:create", "tenants:delete", "plans:assign", "billing:read", "billing:write"],
    auditLog: { to: "/organizations/$organization/audit-log", params: { organization: slug } },
    list: (api, options) => api.listOrganizationApiKeys(id, options),
    get: (api, key, signal) => api.getOrganizationApiKey(id, key, { signal }),
    create: (api, request) => api.createOrganizationApiKey(id, request),
    remove: (api, key) => api.deleteOrganizationApiKey(id, key),
  };
}

export const PLATFORM_KEYS: KeyOwner<PlatformRole> = {
  id: "platform",
  description:
    "These keys reach every customer and the cluster. Give each program its own, with only the scopes that it needs.",
  writeScope: "platform_api_keys:write",
  viewer: {
    role: "platform-viewer",
    hint: "Reads all customers and the cluster, but no messages. Changes nothing.",
    scopes: ALL_SCOPES.filter((scope) => scope.endsWith(":read") && scope !== "messages:read"),
  },
  admin: {
    role: "platform-admin",
    hint: "May do everything, for every customer and with the cluster.",
    scopes: ALL_SCOPES,
  },
  extraScopes: [],
  auditLog: { to: "/platform/audit-log" },
  list: (api, options) => api.listPlatformApiKeys(options),
  get: (api, key, signal) => api.getPlatformApiKey(key, { signal }),
  create: (api, request) => api.createPlatformApiKey(request),
  remove: (api, key) => api.deletePlatformApiKey(key),
};

export function scopesOfRole({ viewer, admin }: KeyOwner, role: Role): readonly Scope[] {
  return (isViewerRole(role) ? viewer : admin).scopes;
}
