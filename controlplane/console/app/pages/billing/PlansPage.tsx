import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlansPage(): ReactNode {
  return <Page title="PlansPage">PLACEHOLDER</Page>;
}
