import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function EventsPage(): ReactNode {
  return <Page title="EventsPage">PLACEHOLDER</Page>;
}
