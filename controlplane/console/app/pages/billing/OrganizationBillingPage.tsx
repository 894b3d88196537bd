import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationBillingPage(): ReactNode {
  return <Page title="OrganizationBillingPage">PLACEHOLDER</Page>;
}
