import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function RetainedPage(): ReactNode {
  return <Page title="RetainedPage">PLACEHOLDER</Page>;
}
