import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TokenIssuersPage(): ReactNode {
  return <Page title="TokenIssuersPage">PLACEHOLDER</Page>;
}
