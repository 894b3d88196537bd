export { ReceiversPage } from "./messages/ReceiversPage";
export { RetainedPage } from "./messages/RetainedPage";
