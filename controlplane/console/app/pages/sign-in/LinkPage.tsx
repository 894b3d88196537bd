import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function LinkPage(): ReactNode {
  return <Page title="LinkPage">PLACEHOLDER</Page>;
}
