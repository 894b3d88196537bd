import { Lock } from "lucide-react";
import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { describeRequirement } from "../../api/permissions";
import { Empty } from "../../ui/Empty";
import { Card } from "../../ui/Page";

/** Shows its children only to a caller who may make their requests. */
export function NeedsScope({ scope, children }: { scope: string; children: ReactNode }): ReactNode {
  if (useHasScope(scope)) return children;
  return (
    <Card>
      <Empty icon={Lock} title="Permission required">
        {describeRequirement(scope)} Ask an owner or administrator for access.
      </Empty>
    </Card>
  );
}
