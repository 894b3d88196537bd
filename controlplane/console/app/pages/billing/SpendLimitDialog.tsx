import { type ReactNode, useState } from "react";
import type { Invoice, SpendAction, SpendLimit, Versioned } from "tessera-sdk";
import { formatExactMoney, moneyText, parseMoney } from "../../parts/money/millionths";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { type Choice, RadioField, TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import type { Billed } from "./billed";
import { moneyIn } from "./moneyIn";

const ACTIONS: readonly Choice<SpendAction>[] = [
  {
    value: "notify",
    label: "Notify",
    hint: "Owners get an email at 50%, 80% and 100%. Devices stay connected, and all usage is charged.",
  },
  {
    value: "stop",
    label: "Notify and stop",
    hint: "Devices are disconnected and refused until the limit is raised or the month ends. Data is kept, and usage above the limit is not charged.",
  },
];

interface Props {
  billed: Billed;
  /** That of the running month. */
  invoice: Invoice;
  limit: Versioned<SpendLimit> | null;
  onClose: () => void;
}

export function SpendLimitDialog({ billed, invoice, limit, onClose }: Props): ReactNode {
  const [ifMatch] = useState(limit?.etag);
  const [{ amount, action }, bind] = useDraft({
    amount: limit ? moneyText(limit.data.amount) : "",
    action: limit?.data.action ?? "notify",
  });
  const spent = limit?.data.spent ?? invoice.usage_charges - invoice.waived;
  const stopsAtOnce = action === "stop" && spent > 0 && (parseMoney(amount) ?? Number.POSITIVE_INFINITY) <= spent;
  return (
    <Dialog title="Spend limit" onClose={onClose}>
      <Form
        submit="Save limit"
        send={(api) => billed.putSpendLimit(api, { amount: moneyIn(amount, "/amount"), action }, ifMatch)}
        done="Spend limit saved."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label={`Amount per month${invoice.currency ? ` in ${invoice.currency}` : ""}`}
          hint="Applies to usage charges, not base prices. Enter 0 to allow only the plan's included usage."
          {...bind("amount")}
        />
        <RadioField label="When the limit is reached" choices={ACTIONS} {...bind("action")} />
        {stopsAtOnce && (
          <Notice tone="warn" title="This stops all devices immediately">
            This month's usage charges are already {formatExactMoney(spent, invoice.currency)}.
          </Notice>
        )}
      </Form>
    </Dialog>
  );
}
