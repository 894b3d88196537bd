import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TenantKeysPage(): ReactNode {
  return <Page title="TenantKeysPage">PLACEHOLDER</Page>;
}
