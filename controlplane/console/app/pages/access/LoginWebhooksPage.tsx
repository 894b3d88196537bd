import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function LoginWebhooksPage(): ReactNode {
  return <Page title="LoginWebhooksPage">PLACEHOLDER</Page>;
}
