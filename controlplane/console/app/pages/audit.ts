export { OrganizationAuditPage, PlatformAuditPage, TenantAuditPage } from "./audit/AuditPage";
