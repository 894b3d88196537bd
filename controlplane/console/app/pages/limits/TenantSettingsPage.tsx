import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TenantSettingsPage(): ReactNode {
  return <Page title="TenantSettingsPage">PLACEHOLDER</Page>;
}
