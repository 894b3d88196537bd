import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function SignUpPage(): ReactNode {
  return <Page title="SignUpPage">PLACEHOLDER</Page>;
}
