import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ProviderReturnPage(): ReactNode {
  return <Page title="ProviderReturnPage">PLACEHOLDER</Page>;
}
