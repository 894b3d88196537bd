export { OrganizationAuditPage } from "./audit/OrganizationAuditPage";
export { PlatformAuditPage } from "./audit/PlatformAuditPage";
export { TenantAuditPage } from "./audit/TenantAuditPage";
