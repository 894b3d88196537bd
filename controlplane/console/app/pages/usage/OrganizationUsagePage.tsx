import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationUsagePage(): ReactNode {
  return <Page title="OrganizationUsagePage">PLACEHOLDER</Page>;
}
