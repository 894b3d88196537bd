import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlatformAuditPage(): ReactNode {
  return <Page title="PlatformAuditPage">PLACEHOLDER</Page>;
}
