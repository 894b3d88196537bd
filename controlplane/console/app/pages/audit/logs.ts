import type { AuditEntry, Download, Organization, Pager, Tenant, Tessera } from "tessera-sdk";
import type { PageOptions } from "../../api/list";
import type { Filters } from "./filters";
import { ORGANIZATION_OPERATIONS, PLATFORM_OPERATIONS, TENANT_OPERATIONS, type Words } from "./operations";

/** The log of a tenant, an organization or the platform, with all in which they differ. */
export interface AuditLog {
  kind: "tenant" | "organization" | "platform";
  id: string;
  /** Goes into the name of its file. */
  slug: string;
  operations: Readonly<Record<string, Words>>;
  list: (api: Tessera, query: Filters & PageOptions) => Pager<AuditEntry>;
  csv: (api: Tessera, query: Filters) => Download;
}

export function tenantLog({ id, slug }: Tenant): AuditLog {
  return {
    kind: "tenant",
    id,
    slug,
    operations: TENANT_OPERATIONS,
    list: (api, query) => api.listTenantAuditLog(id, query),
    csv: (api, query) => api.listTenantAuditLogCsv(id, query),
  };
}

export function organizationLog({ id, slug }: Organization): AuditLog {
  return {
    kind: "organization",
    id,
    slug,
    operations: ORGANIZATION_OPERATIONS,
    list: (api, query) => api.listOrganizationAuditLog(id, query),
    csv: (api, query) => api.listOrganizationAuditLogCsv(id, query),
  };
}

export const PLATFORM_LOG: AuditLog = {
  kind: "platform",
  id: "platform",
  slug: "platform",
  operations: PLATFORM_OPERATIONS,
  list: (api, query) => api.listPlatformAuditLog(query),
  csv: (api, query) => api.listPlatformAuditLogCsv(query),
};
