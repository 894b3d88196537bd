import type { ReactNode } from "react";
import { Page } from "../../ui/Page";

export function SignInSettingsPage(): ReactNode {
  return <Page title="SignInSettingsPage">PLACEHOLDER</Page>;
}
