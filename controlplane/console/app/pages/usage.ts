export { OrganizationUsagePage } from "./usage/OrganizationUsagePage";
export { PlatformUsagePage } from "./usage/PlatformUsagePage";
export { TenantUsagePage } from "./usage/TenantUsagePage";
