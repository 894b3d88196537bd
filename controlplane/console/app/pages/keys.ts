export { OrganizationKeysPage, PlatformKeysPage, TenantKeysPage } from "./keys/KeysPage";
