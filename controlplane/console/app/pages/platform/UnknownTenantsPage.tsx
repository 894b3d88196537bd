import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function UnknownTenantsPage(): ReactNode {
  return <Page title="UnknownTenantsPage">PLACEHOLDER</Page>;
}
