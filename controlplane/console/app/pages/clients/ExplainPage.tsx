import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ExplainPage(): ReactNode {
  return <Page title="ExplainPage">PLACEHOLDER</Page>;
}
