export { WorkbenchPage } from "./workbench/WorkbenchPage";
