import { Lock } from "lucide-react";
import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { Empty } from "../../ui/Empty";
import { Card } from "../../ui/Page";

/** Shows its children only to a caller who may make their requests. */
export function NeedsScope({ scope, children }: { scope: string; children: ReactNode }): ReactNode {
  if (useHasScope(scope)) return children;
  return (
    <Card>
      <Empty icon={Lock} title="Your role does not allow this">
        It needs the scope {scope}. An owner or an administrator can give you another role.
      </Empty>
    </Card>
  );
}
