export { IntegrationPage } from "./integrations/IntegrationPage";
export { IntegrationsPage } from "./integrations/IntegrationsPage";
