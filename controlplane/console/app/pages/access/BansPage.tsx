import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function BansPage(): ReactNode {
  return <Page title="BansPage">PLACEHOLDER</Page>;
}
