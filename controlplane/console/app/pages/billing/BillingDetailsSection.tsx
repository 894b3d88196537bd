import { type ReactNode, useState } from "react";
import { useOrganization } from "../../api/context";
import { visible, visibleLines } from "../../format/text";
import { Button, ButtonLink } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Fact, Facts } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { TextArea, TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Card, Section } from "../../ui/Page";
import { useIsOperator } from "./useIsOperator";

/** What the next invoices say of the buyer. */
export function BillingDetailsSection(): ReactNode {
  const { slug, name, billing_address, tax_id, customer_id, tax_note } = useOrganization();
  const [edited, setEdited] = useState<"customer_id" | "tax_note">();
  const isOperator = useIsOperator();
  const actions = (
    <>
      {isOperator && <Button onClick={() => setEdited("customer_id")}>Set customer ID</Button>}
      {isOperator && <Button onClick={() => setEdited("tax_note")}>Set tax note</Button>}
      <ButtonLink
        needs="organizations:write"
        link={{ to: "/organizations/$organization/settings", params: { organization: slug } }}
      >
        Edit details
      </ButtonLink>
    </>
  );
  return (
    <Section title="Billing details" description="Changes apply to future invoices." actions={actions}>
      <Card>
        <Facts>
          <Fact name="Name">{visible(name)}</Fact>
          <Fact name="Billing address">
            {billing_address && <span className="whitespace-pre-line">{visibleLines(billing_address)}</span>}
          </Fact>
          <Fact name="Tax ID">{tax_id && visible(tax_id)}</Fact>
          <Fact name="Customer ID">{customer_id && visible(customer_id)}</Fact>
          <Fact name="Tax note">
            {tax_note && <span className="whitespace-pre-line">{visibleLines(tax_note)}</span>}
          </Fact>
        </Facts>
      </Card>
      {edited === "customer_id" && <CustomerIdDialog onClose={() => setEdited(undefined)} />}
      {edited === "tax_note" && <TaxNoteDialog onClose={() => setEdited(undefined)} />}
    </Section>
  );
}

function CustomerIdDialog({ onClose }: { onClose: () => void }): ReactNode {
  const { id, customer_id } = useOrganization();
  const [draft, bind] = useDraft({ customer_id: customer_id ?? "" });
  return (
    <Dialog title="Set customer ID" onClose={onClose}>
      <Form
        submit="Save"
        send={(api) => api.putCustomerId(id, { customer_id: draft.customer_id.trim() || null })}
        done="Customer ID saved."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextField
          label="Customer ID"
          hint="The ID in your accounting system. The customer sees it on invoices and cannot change it."
          isOptional
          {...bind("customer_id")}
        />
      </Form>
    </Dialog>
  );
}

function TaxNoteDialog({ onClose }: { onClose: () => void }): ReactNode {
  const { id, tax_note } = useOrganization();
  const [draft, bind] = useDraft({ tax_note: tax_note ?? "" });
  return (
    <Dialog title="Set tax note" onClose={onClose}>
      <Form
        submit="Save"
        send={(api) => api.putTaxNote(id, { tax_note: draft.tax_note.trim() || null })}
        done="Tax note saved."
        onDone={onClose}
        onCancel={onClose}
      >
        <TextArea
          label="Tax note"
          hint='Printed below the total, for example "Reverse charge". It changes no amount. Without a note, invoices say that they include no tax.'
          isOptional
          {...bind("tax_note")}
        />
      </Form>
    </Dialog>
  );
}
