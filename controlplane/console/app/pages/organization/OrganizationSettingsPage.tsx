import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationSettingsPage(): ReactNode {
  return <Page title="OrganizationSettingsPage">PLACEHOLDER</Page>;
}
