import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationTenantsPage(): ReactNode {
  return <Page title="OrganizationTenantsPage">PLACEHOLDER</Page>;
}
