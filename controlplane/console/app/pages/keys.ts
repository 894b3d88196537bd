export { OrganizationKeysPage } from "./keys/OrganizationKeysPage";
export { PlatformKeysPage } from "./keys/PlatformKeysPage";
export { TenantKeysPage } from "./keys/TenantKeysPage";
