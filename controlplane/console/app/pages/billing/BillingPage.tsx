import { Lock } from "lucide-react";
import type { ReactNode } from "react";
import type { Invoice } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { describeRequirement } from "../../api/permissions";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import type { Billed } from "./billed";
import { InvoicePanel } from "./InvoicePanel";
import { RUNNING_MONTH, useInvoice } from "./useInvoice";

interface Props {
  billed: Billed;
  description: string;
  actions?: ReactNode;
  /** Gets the invoice of the running month. */
  children: (invoice: Invoice) => ReactNode;
}

export function BillingPage({ billed, description, actions, children }: Props): ReactNode {
  const isAllowed = useHasScope("billing:read");
  return (
    <Page title="Billing" description={description} actions={actions}>
      {isAllowed ? (
        <Content billed={billed}>{children}</Content>
      ) : (
        <Empty icon={Lock} title="Permission required">
          {describeRequirement("billing:read")} Ask an owner or administrator for access.
        </Empty>
      )}
    </Page>
  );
}

function Content({ billed, children }: Omit<Props, "description">): ReactNode {
  const read = useInvoice(billed, RUNNING_MONTH);
  return (
    <>
      <Loaded read={read} skeleton={<Skeleton className="h-160" />}>
        {(invoice) => invoice && children(invoice)}
      </Loaded>
      <InvoicePanel billed={billed} />
    </>
  );
}
