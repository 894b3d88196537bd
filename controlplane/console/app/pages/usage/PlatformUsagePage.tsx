import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlatformUsagePage(): ReactNode {
  return <Page title="PlatformUsagePage">PLACEHOLDER</Page>;
}
