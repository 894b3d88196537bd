import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { platformScopes } from "../../api/caller";
import { useCaller, useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { useFilter } from "../../api/search";
import { usePlans } from "../../parts/limits/reads";
import { forecastOf } from "../../parts/money/forecast";
import { Money } from "../../parts/money/Money";
import { Select } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Section } from "../../ui/Page";
import type { Billed } from "./billed";
import { RUNNING_MONTH, useInvoice } from "./useInvoice";

/** Prices this month's usage at another plan. A customer can compare only those that its organization may choose. */
export function PlanComparison({
  billed,
  organization,
}: {
  billed: Billed;
  organization: string | null | undefined;
}): ReactNode {
  const plans = useComparablePlans(organization);
  const [plan, setPlan] = useFilter("compare");
  if (plans.length === 0) return null;
  const choices = [{ value: "", label: "Choose a plan" }, ...plans.map((slug) => ({ value: slug, label: slug }))];
  return (
    <Section title="Compare plans">
      <Card className="flex flex-wrap items-center gap-x-4 gap-y-3">
        <Select aria-label="Plan to compare" className="w-48" choices={choices} value={plan} onChange={setPlan} />
        <div aria-live="polite" className="min-w-0 grow basis-64">
          {plans.includes(plan) ? (
            <CostAtPlan key={plan} billed={billed} plan={plan} />
          ) : (
            <p className="text-muted">Estimate this month's cost on another plan. Your plan does not change.</p>
          )}
        </div>
      </Card>
    </Section>
  );
}

function useComparablePlans(organization: string | null | undefined): readonly string[] {
  const isOfPlatform = platformScopes(useCaller()).length > 0;
  const isMember = useHasScope("organizations:read") && !isOfPlatform && !!organization;
  const all = usePlans({ enabled: isOfPlatform });
  const offered = useRead(
    ["getOrganizationLimits", organization, "plans"],
    async (api, signal) => (await api.getOrganizationLimits(organization ?? "", { signal })).data.plans,
    { enabled: isMember },
  );
  return (isOfPlatform ? all.data?.map(({ slug }) => slug) : offered.data) ?? [];
}

function CostAtPlan({ billed, plan }: { billed: Billed; plan: string }): ReactNode {
  const read = useInvoice(billed, RUNNING_MONTH, plan);
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-5" />}>
      {(invoice) =>
        invoice ? <Cost plan={plan} invoice={invoice} /> : <p className="text-muted">This plan is no longer offered.</p>
      }
    </Loaded>
  );
}

function Cost({ plan, invoice }: { plan: string; invoice: Invoice }): ReactNode {
  const forecast = forecastOf(invoice);
  return (
    <p>
      With {plan}, this month would have cost <Money amount={invoice.total} currency={invoice.currency} /> so far
      {forecast !== undefined && (
        <>
          , with a forecast of <Money amount={forecast} currency={invoice.currency} />
        </>
      )}
      .
    </p>
  );
}
