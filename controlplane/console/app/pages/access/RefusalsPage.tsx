import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function RefusalsPage(): ReactNode {
  return <Page title="RefusalsPage">PLACEHOLDER</Page>;
}
