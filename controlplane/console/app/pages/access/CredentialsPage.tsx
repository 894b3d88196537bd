import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function CredentialsPage(): ReactNode {
  return <Page title="CredentialsPage">PLACEHOLDER</Page>;
}
