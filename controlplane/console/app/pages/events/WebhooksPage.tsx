import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function WebhooksPage(): ReactNode {
  return <Page title="WebhooksPage">PLACEHOLDER</Page>;
}
