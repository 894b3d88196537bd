import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ClientsPage(): ReactNode {
  return <Page title="ClientsPage">PLACEHOLDER</Page>;
}
