import { Tag } from "lucide-react";
import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { formatMonth } from "../../format/months";
import { forecastOf } from "../../parts/money/forecast";
import { Money } from "../../parts/money/Money";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Card, Section } from "../../ui/Page";
import { Stat, Stats } from "../../ui/Stat";
import type { Billed } from "./billed";
import { PagedInvoice } from "./InvoiceLines";
import { SpendLimitSection } from "./SpendLimitSection";
import { RUNNING_MONTH } from "./useInvoice";

interface Props {
  billed: Billed;
  invoice: Invoice;
  /** Further limits. */
  children?: ReactNode;
}

/** What the month has cost, what it will cost, and the limit on that. */
export function RunningMonth({ billed, invoice, children }: Props): ReactNode {
  const { month, total, usage_charges, waived, credit, currency } = invoice;
  const forecast = forecastOf(invoice);
  const money = (amount: number): ReactNode => <Money amount={amount} currency={currency} />;
  return (
    <>
      <Stats>
        <Stat
          name="Cost so far"
          value={money(total)}
          note={
            credit ? (
              <>
                {formatMonth(month)}, after {money(credit)} of credit
              </>
            ) : (
              formatMonth(month)
            )
          }
        />
        {forecast === undefined ? (
          <Stat name="Forecast" value={undefined} note="Available after a day of usage" />
        ) : (
          <Stat name="Forecast" value={money(forecast)} note="Based on average usage so far" />
        )}
        <Stat
          name="Usage charges"
          value={money(usage_charges - waived)}
          note={waived > 0 ? <>A further {money(waived)} is waived</> : "Excludes base prices"}
        />
      </Stats>
      <SpendLimitSection billed={billed} invoice={invoice} />
      {children}
      <Section title="This month" description="The invoice is finalized one day after the month ends (UTC).">
        <PagedInvoice billed={billed} month={RUNNING_MONTH} />
      </Section>
    </>
  );
}

/** Stands in the place of the costs if there are no prices. `plan` is the one that lacks them. */
export function NoPrices({ plan }: { plan?: string }): ReactNode {
  const setPrices = useHasScope("quotas:write") && (
    <ButtonLink link={{ to: "/platform/plans", search: { plan } }}>Set prices</ButtonLink>
  );
  return (
    <Card>
      <Empty icon={Tag} title={plan ? "Free plan" : "No charges"} action={setPrices}>
        {!plan && "No prices are configured. "}Usage is still metered, and limits apply.
      </Empty>
    </Card>
  );
}
