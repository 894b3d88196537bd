import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationsPage(): ReactNode {
  return <Page title="OrganizationsPage">PLACEHOLDER</Page>;
}
