import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TenantUsagePage(): ReactNode {
  return <Page title="TenantUsagePage">PLACEHOLDER</Page>;
}
