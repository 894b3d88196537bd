import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function AttentionPage(): ReactNode {
  return <Page title="AttentionPage">PLACEHOLDER</Page>;
}
