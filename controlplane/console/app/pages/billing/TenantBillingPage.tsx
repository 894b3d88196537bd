import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TenantBillingPage(): ReactNode {
  return <Page title="TenantBillingPage">PLACEHOLDER</Page>;
}
