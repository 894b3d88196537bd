import { type ReactNode, useState } from "react";
import type { Seller, Versioned } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { unlessMissing } from "../../api/failure";
import { useRead } from "../../api/read";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextArea, TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page } from "../../ui/Page";

export function SellerPage(): ReactNode {
  const read = useRead(["getSeller"], (api, signal) => unlessMissing(api.getSeller({ signal })), { isKept: false });
  return (
    <Page title="Seller details" description="Your business as it appears on invoices. Closed invoices do not change.">
      <div className="max-w-xl">
        <Loaded read={read} skeleton={<Skeleton className="h-96" />}>
          {(stored) => <SellerForm stored={stored} />}
        </Loaded>
      </div>
    </Page>
  );
}

function SellerForm({ stored }: { stored: Versioned<Seller> | null }): ReactNode {
  const [ifMatch, setIfMatch] = useState(stored?.etag);
  const seller = stored?.data;
  const [{ name, address, tax_id, note }, bind] = useDraft({
    name: seller?.name ?? "",
    address: seller?.address ?? "",
    tax_id: seller?.tax_id ?? "",
    note: seller?.note ?? "",
  });
  const disabled = !useHasScope("billing:write");
  const body = {
    name: name.trim(),
    address: address.trim() || null,
    tax_id: tax_id.trim() || null,
    note: note.trim() || null,
  };
  return (
    <Form
      submit="Save"
      needs="billing:write"
      send={(api) => api.putSeller(body, { ifMatch })}
      done="Seller details saved."
      onDone={({ etag }) => setIfMatch(etag)}
    >
      <TextField label="Legal name" disabled={disabled} {...bind("name")} />
      <TextArea label="Address" isOptional disabled={disabled} {...bind("address")} />
      <TextField label="Tax ID" isOptional disabled={disabled} {...bind("tax_id")} />
      <TextArea
        label="Invoice footer"
        hint="For example, payment terms and bank details."
        isOptional
        disabled={disabled}
        {...bind("note")}
      />
    </Form>
  );
}
