import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatMonth } from "../../format/months";
import { forecastOf } from "../../parts/money/forecast";
import { Money } from "../../parts/money/Money";
import { Fact, Facts } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { SummaryCard } from "./SummaryCard";

const REFRESH_MS = 15_000;

export function CostCard(): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["getTenantInvoice", id, "running month"],
    (api, signal) => api.getTenantInvoice(id, "current", { signal }),
    { refreshMs: REFRESH_MS },
  );
  return (
    <SummaryCard title="Cost so far" more={{ title: "Billing", to: "/tenants/$tenant/billing" }}>
      <Loaded read={read} skeleton={<Skeleton className="h-23.5" />}>
        {({ data }) => <Cost invoice={data} />}
      </Loaded>
    </SummaryCard>
  );
}

function Cost({ invoice }: { invoice: Invoice }): ReactNode {
  const { total, base_charges, currency, month, lines } = invoice;
  const forecast = forecastOf(invoice);
  // A tenant that has used nothing has no lines.
  const isFree = !currency || (!!lines?.length && lines.every(({ price }) => price === 0));
  if (isFree) return <p className="min-h-23.5 text-muted">Free plan</p>;
  const money = (amount: number): ReactNode => <Money amount={amount} currency={currency} />;
  return (
    <>
      <p className="font-semibold text-xl tracking-tight">{money(total)}</p>
      <Facts>
        <Fact name="Usage charges">{money(total - base_charges)}</Fact>
        <Fact name="Forecast">
          {forecast === undefined ? (
            <span className="text-muted">After a day of usage</span>
          ) : (
            <>
              {money(forecast)} for {formatMonth(month)}
            </>
          )}
        </Fact>
      </Facts>
    </>
  );
}
