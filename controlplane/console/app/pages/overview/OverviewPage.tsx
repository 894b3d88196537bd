import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function OverviewPage(): ReactNode {
  return <Page title="OverviewPage">PLACEHOLDER</Page>;
}
