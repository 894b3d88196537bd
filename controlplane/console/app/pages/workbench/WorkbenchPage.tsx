import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function WorkbenchPage(): ReactNode {
  return <Page title="WorkbenchPage">PLACEHOLDER</Page>;
}
