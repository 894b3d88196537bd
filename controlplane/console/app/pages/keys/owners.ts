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
  /** Only an organization has it. */
  backend?: KeyRole<R, S>;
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
type OrganizationRole = OrganizationKeyCreate["role"];
type OrganizationScope = NonNullable<OrganizationKeyCreate["scopes"]>[number];

const TENANT_VIEWER: KeyRole<TenantRole, TenantScope> = {
  role: "tenant-viewer",
  hint: "Read-only access to clients, credentials, events and usage. Cannot read messages.",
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
  hint: "Can also manage settings, credentials and keys, and read and publish messages.",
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

const BACKEND: KeyRole<OrganizationRole, OrganizationScope> = {
  role: "backend",
  hint: "Can also create, cap, suspend and delete tenants. For the backend that gives each customer a tenant.",
  scopes: [...TENANT_ADMIN.scopes, "organizations:read", "tenants:create", "tenants:delete", "tenants:control"],
};

export function tenantKeys({ id, slug }: Tenant): KeyOwner<TenantRole, TenantScope> {
  return {
    id,
    description: "Manage this tenant through the REST API. Devices use credentials instead.",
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

export function organizationKeys({ id, slug }: Organization): KeyOwner<OrganizationRole, OrganizationScope> {
  return {
    id,
    description: "Manage all tenants in this organization through the REST API.",
    writeScope: "organization_api_keys:write",
    viewer: { ...TENANT_VIEWER, scopes: [...TENANT_VIEWER.scopes, "organizations:read"] },
    admin: { ...TENANT_ADMIN, scopes: [...TENANT_ADMIN.scopes, "organizations:read"] },
    backend: BACKEND,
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
    "Platform keys can access every customer and the cluster. Give each application its own, with only the scopes it needs.",
  writeScope: "platform_api_keys:write",
  viewer: {
    role: "platform-viewer",
    hint: "Read-only access to all customers and the cluster. Cannot read messages.",
    scopes: ALL_SCOPES.filter((scope) => scope.endsWith(":read") && scope !== "messages:read"),
  },
  admin: {
    role: "platform-admin",
    hint: "Full access to all customers and the cluster.",
    scopes: ALL_SCOPES,
  },
  extraScopes: [],
  auditLog: { to: "/platform/audit-log" },
  list: (api, options) => api.listPlatformApiKeys(options),
  get: (api, key, signal) => api.getPlatformApiKey(key, { signal }),
  create: (api, request) => api.createPlatformApiKey(request),
  remove: (api, key) => api.deletePlatformApiKey(key),
};

export function scopesOfRole({ viewer, admin, backend }: KeyOwner, role: Role): readonly Scope[] {
  if (role === backend?.role) return backend.scopes;
  return (isViewerRole(role) ? viewer : admin).scopes;
}

/** The API shows a backend's key as an administrator's with the scopes of a backend. */
export function hasBackendRole({ role, scopes }: ApiKey): boolean {
  const granted: readonly string[] = scopes ?? [];
  const hasAll = BACKEND.scopes.every((scope) => granted.includes(scope));
  return role === "tenant-admin" && hasAll && granted.length === BACKEND.scopes.length;
}
