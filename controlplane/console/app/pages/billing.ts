export { OrganizationInvoicePage, PlatformInvoicePage, TenantInvoicePage } from "./billing/InvoicePage";
export { OrganizationBillingPage } from "./billing/OrganizationBillingPage";
export { PlansPage } from "./billing/PlansPage";
export { PlatformInvoicesPage } from "./billing/PlatformInvoicesPage";
export { SellerPage } from "./billing/SellerPage";
export { TenantBillingPage } from "./billing/TenantBillingPage";
