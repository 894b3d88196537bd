import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function MembersPage(): ReactNode {
  return <Page title="MembersPage">PLACEHOLDER</Page>;
}
