import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OrganizationKeysPage(): ReactNode {
  return <Page title="OrganizationKeysPage">PLACEHOLDER</Page>;
}
