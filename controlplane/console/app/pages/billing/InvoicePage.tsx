import type { LinkProps } from "@tanstack/react-router";
import { Printer, Receipt } from "lucide-react";
import type { ReactNode } from "react";
import type { CallOptions, Download, Invoice, Result, Tessera } from "tessera-sdk";
import { useOrganization, useTenant } from "../../api/context";
import { unlessMissing } from "../../api/failure";
import { useRead } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { formatMonth, isMonth } from "../../format/months";
import { Button } from "../../ui/Button";
import { DownloadButton } from "../../ui/DownloadButton";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import { InvoiceDocument } from "./InvoiceDocument";
import { RUNNING_MONTH } from "./useInvoice";

/** The document has the lines of an invoice up to this size, and else a summary with this many. */
const TENANTS_MAX = 500;

interface PageOptions extends CallOptions {
  limit: number;
  summary: number;
}

interface Props {
  /** Names the invoice in the cache. */
  name: string;
  parent: { title: string; link: LinkProps };
  get: (api: Tessera, options: PageOptions) => Promise<Result<Invoice>>;
  download: (api: Tessera) => Download;
}

function useMonth(): string {
  const [month = ""] = useSearchParam("month");
  return isMonth(month) ? month : RUNNING_MONTH;
}

export function OrganizationInvoicePage(): ReactNode {
  const { id, slug } = useOrganization();
  const month = useMonth();
  return (
    <InvoicePage
      name={`${id} ${month}`}
      parent={{
        title: "Billing",
        link: { to: "/organizations/$organization/billing", params: { organization: slug } },
      }}
      get={(api, options) => api.getOrganizationInvoice(id, month, options)}
      download={(api) => api.getOrganizationInvoiceCsv(id, month)}
    />
  );
}

export function TenantInvoicePage(): ReactNode {
  const { id, slug } = useTenant();
  const month = useMonth();
  return (
    <InvoicePage
      name={`${id} ${month}`}
      parent={{ title: "Billing", link: { to: "/tenants/$tenant/billing", params: { tenant: slug } } }}
      get={(api, { signal }) => api.getTenantInvoice(id, month, { signal })}
      download={(api) => api.getTenantInvoiceCsv(id, month)}
    />
  );
}

export function PlatformInvoicePage(): ReactNode {
  const [given = ""] = useSearchParam("number");
  const number = /^\d+$/.test(given) ? given : "0";
  return (
    <InvoicePage
      name={number}
      parent={{ title: "Invoices", link: { to: "/platform/invoices" } }}
      get={(api, options) => api.getPlatformInvoice(number, options)}
      download={(api) => api.getPlatformInvoiceCsv(number)}
    />
  );
}

function InvoicePage({ name, parent, get, download }: Props): ReactNode {
  const read = useRead(["whole invoice", name], async (api, signal) => {
    const found = await unlessMissing(get(api, { limit: TENANTS_MAX, summary: TENANTS_MAX, signal }));
    return found?.data ?? null;
  });
  const actions = read.data && (
    <>
      <DownloadButton fileName={`invoice-${read.data.number ?? read.data.month}.csv`} open={download}>
        Download CSV
      </DownloadButton>
      <Button icon={Printer} onClick={() => window.print()}>
        Print
      </Button>
    </>
  );
  return (
    <Page title={read.data ? `Invoice for ${formatMonth(read.data.month)}` : "Invoice"} {...{ parent, actions }}>
      <Loaded read={read} skeleton={<Skeleton className="h-160" />}>
        {(invoice) =>
          invoice ? (
            <InvoiceDocument invoice={invoice} />
          ) : (
            <Empty icon={Receipt} title="Invoice not found">
              A month without usage has no invoice.
            </Empty>
          )
        }
      </Loaded>
    </Page>
  );
}
