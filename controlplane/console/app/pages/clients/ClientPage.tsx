import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ClientPage(): ReactNode {
  return <Page title="ClientPage">PLACEHOLDER</Page>;
}
