export { StartPage } from "./start/StartPage";
