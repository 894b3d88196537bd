import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PoliciesPage(): ReactNode {
  return <Page title="PoliciesPage">PLACEHOLDER</Page>;
}
