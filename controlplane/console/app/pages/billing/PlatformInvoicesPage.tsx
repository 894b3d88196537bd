import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlatformInvoicesPage(): ReactNode {
  return <Page title="PlatformInvoicesPage">PLACEHOLDER</Page>;
}
