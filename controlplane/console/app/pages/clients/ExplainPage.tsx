import type { ReactNode } from "react";
import { Page } from "../../ui/Page";
import { Explain } from "./explain/Explain";

export function ExplainPage(): ReactNode {
  return (
    <Page
      title="Why not delivered?"
      description="Check whether a client would receive a message right now, and what would block it."
    >
      <Explain />
    </Page>
  );
}
