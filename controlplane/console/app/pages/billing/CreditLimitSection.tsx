import { type ReactNode, useState } from "react";
import type { CreditLimit, Invoice, Versioned } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { unlessMissing } from "../../api/failure";
import { useRead } from "../../api/read";
import { Money } from "../../parts/money/Money";
import { formatExactMoney, moneyText, parseMoney } from "../../parts/money/millionths";
import { Badge } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Meter } from "../../ui/Meter";
import { Dialog } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Card, Section } from "../../ui/Page";
import { REFRESH_MS } from "./billed";
import { moneyIn } from "./moneyIn";
import { useIsOperator } from "./useIsOperator";

/** `invoice` is that of the running month. A customer without a credit limit sees nothing. */
export function CreditLimitSection({ invoice }: { invoice: Invoice }): ReactNode {
  const { id } = useOrganization();
  const isOperator = useIsOperator();
  const [isEdited, setIsEdited] = useState(false);
  const read = useRead(["getCreditLimit", id], (api, signal) => unlessMissing(api.getCreditLimit(id, { signal })), {
    refreshMs: REFRESH_MS,
  });
  if (!isOperator && !read.data) return null;
  return (
    <Section title="Credit limit">
      <Loaded read={read} skeleton={<Skeleton className="h-16.5" />}>
        {(limit) => (
          <Card className="flex flex-wrap items-center gap-x-8 gap-y-3">
            <div className="flex min-w-0 grow basis-72 flex-col gap-2">
              {limit ? (
                <Charged limit={limit.data} />
              ) : (
                <p className="text-muted">
                  No credit limit. Set one to cap this customer's monthly charges. Only operators can change it.
                </p>
              )}
            </div>
            {isOperator && (
              <div className="flex gap-2">
                <Button onClick={() => setIsEdited(true)}>{limit ? "Change credit limit" : "Set credit limit"}</Button>
                {limit && (
                  <ConfirmButton
                    label="Remove"
                    title="Remove credit limit?"
                    send={(api) => api.deleteCreditLimit(id, { ifMatch: limit.etag })}
                    done="Credit limit removed."
                  >
                    Devices stopped by this limit can reconnect.
                  </ConfirmButton>
                )}
              </div>
            )}
            {isEdited && <CreditLimitDialog {...{ invoice, limit }} onClose={() => setIsEdited(false)} />}
          </Card>
        )}
      </Loaded>
    </Section>
  );
}

function Charged({ limit: { amount, spent, reached, currency } }: { limit: CreditLimit }): ReactNode {
  const isOperator = useIsOperator();
  return (
    <>
      <div className="flex flex-wrap items-center gap-2">
        <p>
          <span className="font-medium">
            <Money amount={spent} currency={currency} />
          </span>{" "}
          of <Money amount={amount} currency={currency} /> for base prices and usage this month
        </p>
        {reached && <Badge tone="bad">Reached</Badge>}
      </div>
      <Meter share={reached ? 1 : spent / (amount || 1)} />
      <p className="text-muted text-xs">
        At the limit, all tenants are suspended until it is raised or the month ends.
        {!isOperator && " Contact support for a higher limit."}
      </p>
    </>
  );
}

interface DialogProps {
  invoice: Invoice;
  limit: Versioned<CreditLimit> | null;
  onClose: () => void;
}

function CreditLimitDialog({ invoice, limit, onClose }: DialogProps): ReactNode {
  const { id } = useOrganization();
  const [ifMatch] = useState(limit?.etag);
  const [{ amount }, bind] = useDraft({ amount: limit ? moneyText(limit.data.amount) : "" });
  const spent = invoice.base_charges + invoice.usage_charges;
  const stopsAtOnce = spent > 0 && (parseMoney(amount) ?? Number.POSITIVE_INFINITY) <= spent;
  return (
    <Dialog title="Credit limit" onClose={onClose}>
      <Form
        submit="Save limit"
        send={(api) => api.putCreditLimit(id, { amount: moneyIn(amount, "/amount") }, { ifMatch })}
        done="Credit limit saved."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label={`Amount per month in ${invoice.currency}`}
          hint="Base prices and usage count, before credits. Usage above the limit is still charged."
          {...bind("amount")}
        />
        {stopsAtOnce && (
          <Notice tone="warn" title="This stops all devices immediately">
            This month's charges are already {formatExactMoney(spent, invoice.currency)}.
          </Notice>
        )}
      </Form>
    </Dialog>
  );
}
