import { Receipt } from "lucide-react";
import type { ReactNode } from "react";
import { useOrganization } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink } from "../../api/search";
import { formatMonth } from "../../format/months";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Section } from "../../ui/Page";
import { BillingDetailsSection } from "./BillingDetailsSection";
import { BillingPage } from "./BillingPage";
import { billedOrganization, PREVIEW_REFRESH_MS } from "./billed";
import { CreditLimitSection } from "./CreditLimitSection";
import { CreditsSection } from "./CreditsSection";
import { INVOICE_COLUMNS, NUMBER_COLUMN } from "./invoiceColumns";
import { PlanComparison } from "./PlanComparison";
import { NoPrices, RunningMonth } from "./RunningMonth";

export function OrganizationBillingPage(): ReactNode {
  const { id } = useOrganization();
  const billed = billedOrganization(id);
  return (
    <BillingPage billed={billed} description="Monthly costs for all tenants in this organization, before tax.">
      {(invoice) =>
        invoice.currency ? (
          <>
            <RunningMonth billed={billed} invoice={invoice}>
              <CreditLimitSection invoice={invoice} />
            </RunningMonth>
            <CreditsSection invoice={invoice} />
            <PlanComparison billed={billed} organization={id} />
            <Invoices />
            <BillingDetailsSection />
          </>
        ) : (
          <NoPrices />
        )
      }
    </BillingPage>
  );
}

function Invoices(): ReactNode {
  const { id } = useOrganization();
  const list = useList(["listOrganizationInvoices", id], (api, page) => api.listOrganizationInvoices(id, page), {
    refreshMs: PREVIEW_REFRESH_MS,
  });
  return (
    <Section title="Invoices">
      <ListTable
        label="Invoices"
        list={list}
        columns={[{ title: "Month", cell: ({ month }) => formatMonth(month) }, NUMBER_COLUMN, ...INVOICE_COLUMNS]}
        rowKey={({ month }) => month}
        rowLink={({ month }) => searchLink({ month })}
        empty={
          <Empty icon={Receipt} title="No invoices yet">
            An invoice is created for each month with usage.
          </Empty>
        }
      />
    </Section>
  );
}
