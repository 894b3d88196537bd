import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TenantAuditPage(): ReactNode {
  return <Page title="TenantAuditPage">PLACEHOLDER</Page>;
}
