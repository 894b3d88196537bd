export { AuthoritiesPage } from "./access/AuthoritiesPage";
export { BansPage } from "./access/BansPage";
export { CredentialsPage } from "./access/CredentialsPage";
export { LoginWebhooksPage } from "./access/LoginWebhooksPage";
export { PoliciesPage } from "./access/PoliciesPage";
export { RefusalsPage } from "./access/RefusalsPage";
export { TokenIssuersPage } from "./access/TokenIssuersPage";
