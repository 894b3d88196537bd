import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ClusterPage(): ReactNode {
  return <Page title="ClusterPage">PLACEHOLDER</Page>;
}
