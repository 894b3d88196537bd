import type { ReactNode } from "react";
import { useChangeSearch, useSearchParam } from "../../api/search";
import { formatMonth, isMonth } from "../../format/months";
import { Panel } from "../../ui/Modal";
import type { Billed } from "./billed";
import { PANEL_CURSOR, PagedInvoice } from "./InvoiceLines";
import { PrintLink } from "./PrintLink";

/** The invoice of the month that the address names, if it names one. */
export function InvoicePanel({ billed }: { billed: Billed }): ReactNode {
  const [month = ""] = useSearchParam("month");
  const change = useChangeSearch();
  if (!isMonth(month)) return null;
  return (
    <Panel
      title={`Invoice for ${formatMonth(month)}`}
      isWide
      onClose={() => change({ month: undefined, [PANEL_CURSOR]: undefined })}
    >
      <PrintLink link={billed.invoiceLink(month)} />
      <PagedInvoice key={month} billed={billed} month={month} />
    </Panel>
  );
}
