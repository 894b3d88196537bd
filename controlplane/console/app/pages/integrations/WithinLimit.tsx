import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { formatCount } from "../../format/numbers";
import { useQuotas } from "../../parts/limits/reads";
import { ChangePlanButton } from "../../parts/tenants/ChangePlanButton";
import { Skeleton } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";

/** Shows the form of a new integration only if the tenant has room for one. If that is unknown, the API decides. */
export function WithinLimit({ children }: { children: ReactNode }): ReactNode {
  const read = useQuotas();
  const mayChangePlan = useHasScope("plans:assign");
  if (read.isPending) return <Skeleton className="h-72" />;
  const quota = read.data?.data.data.find(({ name }) => name === "integrations");
  if (quota?.limit == null || (quota.usage ?? 0) < quota.limit) return children;
  const allowed = formatCount(quota.limit, "integration");
  if (quota.limit !== quota.plan_limit)
    return (
      <Notice tone="warn" title={`This tenant is limited to ${allowed}`}>
        Delete one, or have the limit raised. It is not that of the plan.
      </Notice>
    );
  return (
    <Notice tone="warn" title={`Your plan allows ${allowed}`} action={<ChangePlanButton />}>
      To add another, delete one or {mayChangePlan ? "change the plan" : "ask an owner to change the plan"}.
    </Notice>
  );
}
