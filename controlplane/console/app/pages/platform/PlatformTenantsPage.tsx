import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlatformTenantsPage(): ReactNode {
  return <Page title="PlatformTenantsPage">PLACEHOLDER</Page>;
}
