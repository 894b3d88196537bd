import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function StartPage(): ReactNode {
  return <Page title="StartPage">PLACEHOLDER</Page>;
}
