import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ReceiversPage(): ReactNode {
  return <Page title="ReceiversPage">PLACEHOLDER</Page>;
}
