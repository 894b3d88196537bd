import type { ReactNode } from "react";
import type { Invoice, InvoiceParty } from "tessera-sdk";
import { formatMonth } from "../../format/months";
import { visible, visibleLines } from "../../format/text";
import { formatUtcDate } from "../../format/time";
import { Fact, Facts } from "../../ui/Facts";
import { InvoiceLines } from "./InvoiceLines";

function invoiceTitle({ number, status, tenant, organization }: Invoice): string {
  if (number) return `Invoice ${number}`;
  if (tenant && organization) return "Tenant statement";
  return status === "closed" ? "Invoice" : "Invoice preview";
}

/** An invoice with all its lines, or with only its summary if it has further pages. Nothing else of its page is printed. */
export function InvoiceDocument({ invoice }: { invoice: Invoice }): ReactNode {
  const { month, status, closed_at, seller, buyer, slug, tenant, organization, next_cursor } = invoice;
  return (
    <article data-printed className="flex flex-col gap-8 rounded-lg sm:not-print:border sm:not-print:p-8">
      <div className="flex flex-col gap-4">
        <h2 className="font-semibold text-xl tracking-tight">{invoiceTitle(invoice)}</h2>
        {status !== "closed" && <p className="text-muted">This month is not closed yet. Amounts can still change.</p>}
        {tenant && organization && <p className="text-muted">These charges are part of the organization's invoice.</p>}
        <Facts>
          {closed_at && <Fact name="Date of issue">{formatUtcDate(closed_at)}</Fact>}
          <Fact name="Billing period">{formatMonth(month)}</Fact>
          <Fact name={tenant ? "Tenant" : "Organization"}>{slug}</Fact>
          {buyer?.customer_id && <Fact name="Customer ID">{visible(buyer.customer_id)}</Fact>}
        </Facts>
      </div>
      <div className="grid gap-6 empty:hidden sm:grid-cols-2">
        {seller && <Party title="From" party={seller} />}
        {buyer && <Party title="Bill to" party={buyer} />}
      </div>
      {/* The lines of only some tenants would mislead. */}
      <InvoiceLines invoice={next_cursor ? { ...invoice, lines: [] } : invoice} note={<TaxNote buyer={buyer} />}>
        <p className="max-w-xs text-muted text-xs">
          {next_cursor && "This invoice has too many lines to print. "}Amounts are added up before they are rounded. The
          CSV file has every line with its exact amount.
        </p>
      </InvoiceLines>
      {seller?.note && (
        <p className="break-inside-avoid whitespace-pre-line border-t pt-4 wrap-anywhere">
          {visibleLines(seller.note)}
        </p>
      )}
    </article>
  );
}

function TaxNote({ buyer }: Pick<Invoice, "buyer">): ReactNode {
  return (
    <p className="ml-auto max-w-sm whitespace-pre-line text-right wrap-anywhere">
      {buyer?.tax_note ? visibleLines(buyer.tax_note) : "This invoice includes no tax."}
    </p>
  );
}

function Party({ title, party: { name, address, tax_id } }: { title: string; party: InvoiceParty }): ReactNode {
  return (
    <section className="wrap-anywhere">
      <h3 className="mb-1 text-muted">{title}</h3>
      <p className="font-medium">{visible(name)}</p>
      {address && <p className="whitespace-pre-line">{visibleLines(address)}</p>}
      {tax_id && <p>Tax ID {visible(tax_id)}</p>}
    </section>
  );
}
