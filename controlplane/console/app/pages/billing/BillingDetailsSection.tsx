import { type ReactNode, useState } from "react";
import { useOrganization } from "../../api/context";
import { visible, visibleLines } from "../../format/text";
import { Button, ButtonLink } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Fact, Facts } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Card, Section } from "../../ui/Page";
import { useIsOperator } from "./useIsOperator";

/** What the next invoices say of the buyer. */
export function BillingDetailsSection(): ReactNode {
  const { slug, name, billing_address, tax_id, customer_id } = useOrganization();
  const [isEdited, setIsEdited] = useState(false);
  const isOperator = useIsOperator();
  const actions = (
    <>
      {isOperator && <Button onClick={() => setIsEdited(true)}>Set customer ID</Button>}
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
        </Facts>
      </Card>
      {isEdited && <CustomerIdDialog onClose={() => setIsEdited(false)} />}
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
