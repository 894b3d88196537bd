export { AccountPage } from "./organization/AccountPage";
export { HealthPage } from "./organization/HealthPage";
export { MembersPage } from "./organization/MembersPage";
export { OrganizationSettingsPage } from "./organization/OrganizationSettingsPage";
export { OrganizationTenantsPage } from "./organization/OrganizationTenantsPage";
