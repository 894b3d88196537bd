import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function SignInPage(): ReactNode {
  return <Page title="SignInPage">PLACEHOLDER</Page>;
}
