export { ClientPage } from "./clients/ClientPage";
export { ClientsPage } from "./clients/ClientsPage";
export { DropsPage } from "./clients/DropsPage";
export { ExplainPage } from "./clients/ExplainPage";
export { TracePage } from "./clients/TracePage";
