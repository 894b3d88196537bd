import { ChevronRight, Receipt } from "lucide-react";
import type { ReactNode } from "react";
import type { Invoice, InvoiceLine } from "tessera-sdk";
import { useSearchParam } from "../../api/search";
import { formatDateTime } from "../../format/time";
import { Money } from "../../parts/money/Money";
import { type Currency, formatMoney } from "../../parts/money/millionths";
import { Button } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Card } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";
import type { Billed } from "./billed";
import { hasManyTenants, InvoiceSummary } from "./InvoiceSummary";
import {
  byPeriod,
  formatPrice,
  formatQuantity,
  formatUsed,
  isProrated,
  itemTitle,
  type PeriodLines,
  pricedQuantity,
} from "./lines";
import { RUNNING_MONTH, useInvoice } from "./useInvoice";

/** The parameter of the address that has the page of an invoice in a panel. */
export const PANEL_CURSOR = "lines";

/** Reads an invoice and shows its lines. Those of an organization come in pages. */
export function PagedInvoice({ billed, month }: { billed: Billed; month: string }): ReactNode {
  const [cursor, setCursor] = useSearchParam(month === RUNNING_MONTH ? "running-lines" : PANEL_CURSOR);
  const read = useInvoice(billed, month, undefined, cursor);
  const next = read.data?.next_cursor ?? undefined;
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-80" />}>
      {(invoice) =>
        invoice?.lines?.length ? (
          <InvoiceLines invoice={invoice}>
            {(cursor || next) && (
              <nav aria-label="Invoice pages" className="flex gap-2">
                <Button isSmall disabled={!cursor} onClick={() => setCursor(undefined)}>
                  First page
                </Button>
                <Button isSmall disabled={!next} onClick={() => setCursor(next)}>
                  More tenants <ChevronRight className="size-3.5" />
                </Button>
              </nav>
            )}
          </InvoiceLines>
        ) : (
          <Card>
            <Empty icon={Receipt} title="No charges this month">
              Tenants are not charged for months without connections or stored messages.
            </Empty>
          </Card>
        )
      }
    </Loaded>
  );
}

interface Props {
  invoice: Invoice;
  /** Stands below the sums. */
  note?: ReactNode;
  /** Stands after the lines. */
  children?: ReactNode;
}

/** The lines of each tenant and period, and the sums of the whole invoice. With many tenants, the sums and a summary come first. */
export function InvoiceLines({ invoice, note, children }: Props): ReactNode {
  const ranks = new Map(invoice.summary?.tenants.map(({ tenant }, rank) => [tenant, rank]));
  const rankOf = ([{ tenant }]: PeriodLines): number => ranks.get(tenant) ?? ranks.size;
  const periods = byPeriod(invoice.lines ?? []).toSorted((one, other) => rankOf(one) - rankOf(other));
  const details = periods.map((lines, index) => (
    <Period
      key={index}
      lines={lines}
      showsTime={[periods[index - 1], periods[index + 1]].some((other) => other?.[0].tenant === lines[0].tenant)}
      currency={invoice.currency}
    />
  ));
  const sums = (
    <div className="ml-auto flex break-inside-avoid flex-col gap-3 pr-4">
      <Sums invoice={invoice} />
      {note}
    </div>
  );
  if (hasManyTenants(invoice)) {
    return (
      <div className="flex flex-col gap-4 print:block print:space-y-4">
        <div className="flex">{sums}</div>
        <InvoiceSummary invoice={invoice} />
        {details.length > 0 && <h3 className="break-after-avoid font-medium">Charges of each tenant</h3>}
        {details}
        {children}
      </div>
    );
  }
  return (
    <div className="flex flex-col gap-4">
      {details}
      <div className="flex flex-wrap items-start gap-4">
        {children}
        {sums}
      </div>
    </div>
  );
}

function Period({
  lines,
  showsTime,
  currency,
}: {
  lines: PeriodLines;
  showsTime: boolean;
  currency: Currency;
}): ReactNode {
  const { tenant_slug, plan, plan_version, period_start: start, period_end: end } = lines[0];
  const time = showsTime && start && end ? ` from ${formatDateTime(start)} to ${formatDateTime(end)}` : "";
  const hasPrices = lines.some(({ price }) => price > 0);
  return (
    <div className="flex break-inside-avoid flex-col gap-2">
      <p className="text-muted wrap-anywhere">
        <span className="text-ink">
          <Mono text={tenant_slug} wraps />
        </span>{" "}
        {hasPrices
          ? `is billed on the ${plan} plan, version ${plan_version}${time && `,${time}`}.`
          : `is on a free plan${time}.`}
      </p>
      {hasPrices && (
        <Table
          label={`Charges for ${tenant_slug}${time}`}
          columns={columnsIn(currency)}
          rows={lines}
          rowKey={({ item }) => item}
        />
      )}
    </div>
  );
}

function columnsIn(currency: Currency): Column<InvoiceLine>[] {
  return [
    { title: "Item", wraps: true, cell: ({ item }) => itemTitle(item) },
    { title: "Used", isNumber: true, wraps: true, cell: formatUsed },
    {
      title: "Included",
      isNumber: true,
      from: "md",
      wraps: true,
      cell: (line) =>
        line.included > 0 ? (
          `${formatQuantity(line.included, line.unit)}${isProrated(line) ? ", prorated" : ""}`
        ) : (
          <None>–</None>
        ),
    },
    {
      title: "Price",
      isNumber: true,
      from: "sm",
      width: "w-60",
      wraps: true,
      cell: (line) => formatPrice(line.price, pricedQuantity(line), currency),
    },
    {
      title: "Charge",
      isNumber: true,
      width: "w-28",
      wraps: true,
      cell: ({ charge }) => <Money amount={charge} currency={currency} />,
    },
  ];
}

function Sums({ invoice }: { invoice: Invoice }): ReactNode {
  const { base_charges, usage_charges, waived, credit = 0, credit_left = 0, total, currency } = invoice;
  return (
    <dl className="ml-auto grid grid-cols-[auto_auto] gap-x-10 gap-y-1.5 [&>dd]:text-right">
      <dt className="text-muted">Base prices</dt>
      <dd>
        <Money amount={base_charges} currency={currency} />
      </dd>
      <dt className="text-muted">Usage</dt>
      <dd>
        <Money amount={usage_charges} currency={currency} />
      </dd>
      {waived > 0 && (
        <>
          <dt className="text-muted">Waived above the spend limit</dt>
          <dd>
            −<Money amount={waived} currency={currency} />
          </dd>
        </>
      )}
      {credit > 0 && (
        <>
          <dt className="text-muted">Credit applied</dt>
          <dd>
            −<Money amount={credit} currency={currency} />
          </dd>
        </>
      )}
      <dt className="font-semibold">Total before tax</dt>
      <dd className="font-semibold">{formatMoney(total, currency)}</dd>
      {credit_left > 0 && (
        <>
          <dt className="text-muted">Remaining credit</dt>
          <dd className="text-muted">
            <Money amount={credit_left} currency={currency} />
          </dd>
        </>
      )}
    </dl>
  );
}
