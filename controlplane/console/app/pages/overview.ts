export { OverviewPage } from "./overview/OverviewPage";
