import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function ResetPage(): ReactNode {
  return <Page title="ResetPage">PLACEHOLDER</Page>;
}
