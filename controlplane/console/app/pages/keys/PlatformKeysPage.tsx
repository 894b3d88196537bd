import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function PlatformKeysPage(): ReactNode {
  return <Page title="PlatformKeysPage">PLACEHOLDER</Page>;
}
