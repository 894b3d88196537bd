import { Gift } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Credit, Invoice } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { InvalidField } from "../../api/failure";
import { useList } from "../../api/list";
import { formatMonth } from "../../format/months";
import { visible } from "../../format/text";
import { formatDate } from "../../format/time";
import { Money } from "../../parts/money/Money";
import { formatMoney, parseMoney } from "../../parts/money/millionths";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Empty } from "../../ui/Empty";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { ListTable } from "../../ui/ListTable";
import { Dialog } from "../../ui/Modal";
import { Section } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { moneyIn } from "./moneyIn";
import { useIsOperator } from "./useIsOperator";

/** `invoice` is that of the running month. A customer who never had a credit sees nothing. */
export function CreditsSection({ invoice }: { invoice: Invoice }): ReactNode {
  const { id } = useOrganization();
  const isOperator = useIsOperator();
  const [isGranting, setIsGranting] = useState(false);
  const list = useList(["listCredits", id], (api, page) => api.listCredits(id, page));
  const { credit = 0, credit_left = 0, currency, month } = invoice;
  if (!isOperator && credit + credit_left === 0 && !list.read.data?.data.length) return null;
  const columns: Column<Credit>[] = [
    { title: "Description", wraps: true, cell: ({ description }) => visible(description) },
    { title: "Granted", width: "w-32", from: "sm", cell: ({ created_at }) => formatDate(created_at) },
    { title: "Amount", width: "w-28", isNumber: true, cell: ({ amount }) => <Money {...{ amount, currency }} /> },
  ];
  if (isOperator)
    columns.push({
      title: "Actions",
      width: "w-28",
      isActions: true,
      cell: (granted) => granted.month >= month && <WithdrawButton credit={granted} />,
    });
  return (
    <Section
      title="Credits"
      description={`${formatMoney(credit, currency)} is applied to this month so far, and ${formatMoney(credit_left, currency)} remains.`}
      actions={isOperator && <Button onClick={() => setIsGranting(true)}>Grant credit</Button>}
    >
      <ListTable
        label="Credits"
        list={list}
        columns={columns}
        rowKey={(granted) => granted.id}
        empty={
          <Empty icon={Gift} title="No credits">
            A credit reduces this month's invoice. The rest carries over.
          </Empty>
        }
      />
      {isGranting && <GrantDialog invoice={invoice} onClose={() => setIsGranting(false)} />}
    </Section>
  );
}

function GrantDialog({ invoice, onClose }: { invoice: Invoice; onClose: () => void }): ReactNode {
  const { id } = useOrganization();
  const [{ amount, description }, bind] = useDraft({ amount: "", description: "" });
  const check = (): void => {
    if (parseMoney(amount) === 0) throw new InvalidField("/amount", "Enter an amount above zero.");
  };
  return (
    <Dialog title="Grant credit" onClose={onClose}>
      <Form
        submit="Grant credit"
        check={check}
        send={(api) => api.createCredit(id, { amount: moneyIn(amount, "/amount"), description: description.trim() })}
        done="Credit granted."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label={`Amount in ${invoice.currency}`}
          hint={`It applies to invoices from ${formatMonth(invoice.month)} on, until it is used up.`}
          {...bind("amount")}
        />
        <TextField label="Description" hint="Visible to the customer." {...bind("description")} />
      </Form>
    </Dialog>
  );
}

function WithdrawButton({ credit }: { credit: Credit }): ReactNode {
  const { id } = useOrganization();
  return (
    <ConfirmButton
      label="Revoke"
      title="Revoke this credit?"
      isSmall
      send={(api) => api.deleteCredit(id, credit.id)}
      done="Credit revoked."
    >
      It no longer reduces this month's invoice or later ones.
    </ConfirmButton>
  );
}
