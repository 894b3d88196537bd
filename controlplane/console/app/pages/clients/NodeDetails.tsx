import type { ReactNode } from "react";
import { Copyable } from "../../ui/Copy";
import { Details } from "../../ui/Details";
import { Fact, Facts } from "../../ui/Facts";

/** Only support needs the node, so it is folded. */
export function NodeDetails({ node }: { node: string }): ReactNode {
  return (
    <Details summary="Technical details">
      <Facts>
        <Fact name="Node ID">
          <Copyable text={node} />
        </Fact>
      </Facts>
    </Details>
  );
}
