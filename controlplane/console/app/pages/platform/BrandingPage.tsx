import { type ReactNode, useState } from "react";
import type { Branding, BrandingPut, Versioned } from "tessera-sdk";
import { useRead } from "../../api/read";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Page } from "../../ui/Page";

export function BrandingPage(): ReactNode {
  const read = useRead(["getBranding"], (api, signal) => api.getBranding({ signal }), { isKept: false });
  return (
    <Page title="Branding" description="The name and links that your customers see in the console and in emails.">
      <Card className="max-w-2xl">
        <Loaded read={read} skeleton={<Skeleton className="h-96" />}>
          {(stored) => <BrandingForm stored={stored} />}
        </Loaded>
      </Card>
    </Page>
  );
}

function BrandingForm({ stored: { data, etag } }: { stored: Versioned<Branding> }): ReactNode {
  const [ifMatch, setIfMatch] = useState(etag);
  const [draft, bind] = useDraft({
    product_name: data.product_name,
    documentation_url: data.documentation_url ?? "",
    support_url: data.support_url ?? "",
    terms_url: data.terms_url ?? "",
    privacy_url: data.privacy_url ?? "",
  });
  const body: BrandingPut = {
    product_name: draft.product_name.trim(),
    documentation_url: draft.documentation_url.trim() || undefined,
    support_url: draft.support_url.trim() || undefined,
    terms_url: draft.terms_url.trim() || undefined,
    privacy_url: draft.privacy_url.trim() || undefined,
  };
  return (
    <Form
      submit="Save"
      needs="users:write"
      send={(api) => api.putBranding(body, { ifMatch })}
      done="Branding saved."
      onDone={(saved) => setIfMatch(saved.etag)}
    >
      <TextField label="Product name" {...bind("product_name")} />
      <TextField
        label="Documentation URL"
        isOptional
        placeholder="https://example.com/docs"
        {...bind("documentation_url")}
      />
      <TextField
        label="Support URL"
        isOptional
        hint="A web page, or an email link such as mailto:help@example.com."
        placeholder="https://example.com/support"
        {...bind("support_url")}
      />
      <TextField
        label="Terms of service URL"
        isOptional
        hint="Shown to people when they create an account."
        placeholder="https://example.com/terms"
        {...bind("terms_url")}
      />
      <TextField
        label="Privacy policy URL"
        isOptional
        placeholder="https://example.com/privacy"
        {...bind("privacy_url")}
      />
    </Form>
  );
}
