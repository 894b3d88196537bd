export { ExplorerPage } from "./workbench/explorer/ExplorerPage";
export { WorkbenchPage } from "./workbench/WorkbenchPage";
