export { LimitsPage } from "./limits/LimitsPage";
export { TenantSettingsPage } from "./limits/TenantSettingsPage";
