import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function NearLimitsPage(): ReactNode {
  return <Page title="NearLimitsPage">PLACEHOLDER</Page>;
}
