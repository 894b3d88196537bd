export { EventsPage } from "./events/EventsPage";
export { WebhooksPage } from "./events/WebhooksPage";
