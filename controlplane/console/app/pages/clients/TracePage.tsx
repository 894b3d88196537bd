import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function TracePage(): ReactNode {
  return <Page title="TracePage">PLACEHOLDER</Page>;
}
