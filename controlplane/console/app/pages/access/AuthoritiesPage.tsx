import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function AuthoritiesPage(): ReactNode {
  return <Page title="AuthoritiesPage">PLACEHOLDER</Page>;
}
