export { OrganizationBillingPage } from "./billing/OrganizationBillingPage";
export { PlansPage } from "./billing/PlansPage";
export { PlatformInvoicesPage } from "./billing/PlatformInvoicesPage";
export { TenantBillingPage } from "./billing/TenantBillingPage";
