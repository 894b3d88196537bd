import { ChevronLeft, ChevronRight, Receipt } from "lucide-react";
import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useList } from "../../api/list";
import { useRead } from "../../api/read";
import { searchLink, useChangeSearch, useFilter, useSearchParam } from "../../api/search";
import { addMonths, formatMonth, isMonth, monthOf } from "../../format/months";
import { formatNumber } from "../../format/numbers";
import { visible } from "../../format/text";
import { Money } from "../../parts/money/Money";
import { Badge } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import { DownloadButton } from "../../ui/DownloadButton";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Page, Toolbar } from "../../ui/Page";
import { Segments } from "../../ui/Segments";
import { Stat, Stats } from "../../ui/Stat";
import { billedOrganization, billedTenant } from "./billed";
import { InvoiceLines, PANEL_CURSOR, PagedInvoice } from "./InvoiceLines";
import { INVOICE_COLUMNS, NUMBER_COLUMN } from "./invoiceColumns";
import { PrintLink } from "./PrintLink";
import { useInvoice } from "./useInvoice";

const GROUPINGS = [
  { value: "", label: "By payer" },
  { value: "tenant", label: "By tenant" },
] as const;

/** A tenant that has moved has an invoice for each owner. */
function keyOf({ organization, tenant }: Invoice): string {
  return [organization, tenant].filter(Boolean).join(".");
}

/** An organization's name, or else a slug. */
function nameOf({ buyer, slug, tenant, organization }: Invoice): string {
  return buyer ? visible(buyer.name) : (slug ?? tenant ?? organization ?? "");
}

export function PlatformInvoicesPage(): ReactNode {
  const runningMonth = monthOf(Date.now());
  const [chosenMonth, setMonth] = useFilter("month");
  const month = isMonth(chosenMonth) ? chosenMonth : runningMonth;
  const [grouping, setGrouping] = useFilter("by");
  const by = grouping === "tenant" ? grouping : undefined;
  const list = useList(["listPlatformInvoices", month, by], (api, page) =>
    api.listPlatformInvoices({ month, by, ...page }),
  );
  const [openKey] = useSearchParam("invoice");
  const open = list.read.data?.data.find((invoice) => keyOf(invoice) === openKey);
  const name = (invoice: Invoice): ReactNode => (
    <>
      {invoice.tenant ? <Mono text={nameOf(invoice)} /> : nameOf(invoice)}{" "}
      {!by && invoice.tenant && <Badge>Tenant</Badge>}
      {invoice.slug && invoice.slug !== nameOf(invoice) && (
        <span className="block font-normal text-muted text-xs">
          <Mono text={invoice.slug} />
        </span>
      )}
    </>
  );
  return (
    <Page
      title="Invoices"
      description="Amounts due from each organization or standalone tenant. Payment collection and tax are not included."
      actions={
        <DownloadButton fileName={`invoices-${month}.csv`} open={(api) => api.listPlatformInvoicesCsv({ month })}>
          Download CSV
        </DownloadButton>
      }
    >
      <Toolbar>
        <Button icon={ChevronLeft} aria-label="Previous month" onClick={() => setMonth(addMonths(month, -1))} />
        <span aria-live="polite" className="w-32 text-center font-medium">
          {formatMonth(month)}
        </span>
        <Button
          icon={ChevronRight}
          aria-label="Next month"
          aria-disabled={month >= runningMonth}
          className="mr-auto"
          onClick={() => month < runningMonth && setMonth(addMonths(month, 1))}
        />
        <Segments label="Grouping" choices={GROUPINGS} value={by ?? ""} onChange={setGrouping} />
      </Toolbar>
      <Totals month={month} isWanted={list.read.data !== undefined} />
      <ListTable
        label="Invoices"
        list={list}
        columns={[{ title: by ? "Tenant" : "Payer", cell: name }, ...(by ? [] : [NUMBER_COLUMN]), ...INVOICE_COLUMNS]}
        rowKey={keyOf}
        rowLink={(invoice) => searchLink({ invoice: keyOf(invoice) })}
        empty={
          <Empty icon={Receipt} title="No invoices this month">
            No tenant had connections or stored messages in {formatMonth(month)}.
          </Empty>
        }
      />
      {open && <PayerPanel key={openKey} invoice={open} />}
    </Page>
  );
}

/** The sums of all pages of the list. They wait for it, because both can be long requests. */
function Totals({ month, isWanted }: { month: string; isWanted: boolean }): ReactNode {
  const { data, isError } = useRead(
    ["getPlatformInvoiceTotals", month],
    async (api, signal) => (await api.getPlatformInvoiceTotals({ month, signal })).data,
    { enabled: isWanted },
  );
  return (
    <Stats>
      <Stat
        name="Total before tax"
        value={data && <Money amount={data.total} currency={data.currency} />}
        note={isError ? "The total could not be loaded" : "After spend limits and credits"}
      />
      <Stat name="Payers" value={data && formatNumber(data.invoice_count)} />
    </Stats>
  );
}

function PayerPanel({ invoice }: { invoice: Invoice }): ReactNode {
  const change = useChangeSearch();
  return (
    <Panel
      kind={`Invoice for ${formatMonth(invoice.month)}`}
      title={nameOf(invoice)}
      isWide
      onClose={() => change({ invoice: undefined, [PANEL_CURSOR]: undefined })}
    >
      {invoice.number && <PrintLink link={{ to: "/platform/invoice", search: { number: String(invoice.number) } }} />}
      {invoice.lines ? <InvoiceLines invoice={invoice} /> : <PayerLines invoice={invoice} />}
    </Panel>
  );
}

/** The list of payers has no lines. They can be read only while the payer exists, and a tenant has no owner. */
function PayerLines({ invoice }: { invoice: Invoice }): ReactNode {
  const { tenant, organization, month } = invoice;
  const billed = tenant ? billedTenant(tenant) : billedOrganization(organization ?? "");
  const read = useInvoice(billed, month);
  return (
    <Loaded read={read}>
      {(whole) =>
        whole && keyOf(whole) === keyOf(invoice) ? (
          <PagedInvoice billed={billed} month={month} />
        ) : (
          <InvoiceLines invoice={invoice}>
            <p className="text-muted">This payer was deleted or has moved. Its lines are under "By tenant".</p>
          </InvoiceLines>
        )
      }
    </Loaded>
  );
}
