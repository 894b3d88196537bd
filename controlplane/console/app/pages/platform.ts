export { AttentionPage } from "./platform/AttentionPage";
export { ClusterPage } from "./platform/ClusterPage";
export { NearLimitsPage } from "./platform/NearLimitsPage";
export { OrganizationsPage } from "./platform/OrganizationsPage";
export { PlatformTenantsPage } from "./platform/PlatformTenantsPage";
export { SignInSettingsPage } from "./platform/SignInSettingsPage";
export { UnknownTenantsPage } from "./platform/UnknownTenantsPage";
export { UsersPage } from "./platform/UsersPage";
