import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatMonth } from "../../format/months";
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

function Cost({ invoice: { total, forecast, base_charges, currency, month, lines } }: { invoice: Invoice }): ReactNode {
  const { plan } = useTenant();
  // A tenant that has used nothing has no lines.
  const isFree = !currency || (!!lines?.length && lines.every(({ price }) => price === 0));
  if (isFree) return <p className="min-h-23.5 text-muted">The {plan} plan is free.</p>;
  const money = (amount: number): ReactNode => <Money amount={amount} currency={currency} />;
  return (
    <>
      <p className="font-semibold text-xl tracking-tight">{money(total)}</p>
      <Facts>
        <Fact name="Usage charges">{money(total - base_charges)}</Fact>
        <Fact name="Forecast">
          {money(forecast ?? total)} for {formatMonth(month)}
        </Fact>
      </Facts>
    </>
  );
}
