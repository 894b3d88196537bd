import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function UsersPage(): ReactNode {
  return <Page title="UsersPage">PLACEHOLDER</Page>;
}
