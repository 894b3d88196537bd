import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { searchLink } from "../../api/search";
import { formatMonth, monthOf, monthsBetween } from "../../format/months";
import { ChangePlanButton } from "../../parts/tenants/ChangePlanButton";
import { ButtonLink } from "../../ui/Button";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Section, Toolbar } from "../../ui/Page";
import { BillingPage } from "./BillingPage";
import { type Billed, billedTenant } from "./billed";
import { PlanComparison } from "./PlanComparison";
import { PriceTable } from "./PriceTable";
import { NoPrices, RunningMonth } from "./RunningMonth";
import { useSpendLimit } from "./SpendLimitSection";

export function TenantBillingPage(): ReactNode {
  const { id, organization } = useTenant();
  const billed = billedTenant(id);
  return (
    <BillingPage
      billed={billed}
      actions={<ChangePlanButton />}
      description="Monthly costs for this tenant, before tax."
    >
      {(invoice) => (
        <>
          <CostAndPrices billed={billed} invoice={invoice} />
          {invoice.currency && <PlanComparison billed={billed} organization={organization} />}
          {invoice.currency && <EarlierInvoices runningMonth={invoice.month} />}
        </>
      )}
    </BillingPage>
  );
}

function CostAndPrices({ billed, invoice }: { billed: Billed; invoice: Invoice }): ReactNode {
  const { id } = useTenant();
  const read = useRead(["getPlanPrices", "of tenant", id], async (api, signal) => {
    const { plan, plan_version: version } = (await api.getQuotas(id, { signal })).data;
    return (await api.getPlanPrices(plan, { version, signal })).data;
  });
  const spendLimit = useSpendLimit(billed);
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-160" />}>
      {({ plan, version, prices }) => (
        <>
          {/* The month may have charges, and a spend limit, from a former plan. */}
          {prices || invoice.total > 0 || spendLimit.data ? (
            <RunningMonth billed={billed} invoice={invoice} />
          ) : (
            <NoPrices plan={plan} />
          )}
          {/* An invoice with lines has these prices in them. */}
          {prices && !invoice.lines?.some((line) => line.plan === plan && line.plan_version === version) && (
            <Section title="Prices" description={`Prices for the ${plan} plan, version ${version}.`}>
              <PriceTable prices={prices} />
            </Section>
          )}
        </>
      )}
    </Loaded>
  );
}

/** The API has no list of a tenant's invoices, so this offers each month of its life. */
function EarlierInvoices({ runningMonth }: { runningMonth: string }): ReactNode {
  const months = monthsBetween(monthOf(useTenant().created_at), runningMonth).reverse();
  return (
    <Section title="Past invoices">
      {months.length === 0 ? (
        <p className="text-muted">No past invoices. This is the tenant's first month.</p>
      ) : (
        <Toolbar>
          {months.map((month) => (
            <ButtonLink key={month} link={searchLink({ month })}>
              {formatMonth(month)}
            </ButtonLink>
          ))}
        </Toolbar>
      )}
    </Section>
  );
}
