import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function AccountPage(): ReactNode {
  return <Page title="AccountPage">PLACEHOLDER</Page>;
}
