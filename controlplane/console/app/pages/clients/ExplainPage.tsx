import type { ReactNode } from "react";
import { Page } from "../../ui/Page";
import { Explain } from "./explain/Explain";

export function ExplainPage(): ReactNode {
  return (
    <Page title="Why not delivered?" description="Find out whether a client would get a message now, and if not, why.">
      <Explain />
    </Page>
  );
}
