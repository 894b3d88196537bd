import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function LimitsPage(): ReactNode {
  return <Page title="LimitsPage">PLACEHOLDER</Page>;
}
