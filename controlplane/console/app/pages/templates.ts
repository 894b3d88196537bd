export { TemplatePage } from "./templates/TemplatePage";
export { TemplatesPage } from "./templates/TemplatesPage";
