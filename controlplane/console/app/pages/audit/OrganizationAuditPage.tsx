import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationAuditPage(): ReactNode {
  return <Page title="OrganizationAuditPage">PLACEHOLDER</Page>;
}
