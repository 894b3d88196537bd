import type { ReactNode } from "react";
import type { IdentityProvider, IdentityProviderPut } from "tessera-sdk";
import { linesOf } from "../../../format/text";
import { OrganizationField } from "../../../parts/organizations/OrganizationField";
import type { Bind } from "../../../ui/draft";
import { Checkbox, TextArea, TextField } from "../../../ui/fields";

export type ProviderDraft = Record<
  "display_name" | "issuer" | "client_id" | "client_secret" | "organization" | "hosted_domains",
  string
> & { trust_email: boolean };

export function providerDraftOf(provider?: IdentityProvider): ProviderDraft {
  return {
    display_name: provider?.display_name ?? "",
    issuer: provider?.issuer ?? "",
    client_id: provider?.client_id ?? "",
    client_secret: "",
    organization: provider?.organization ?? "",
    hosted_domains: provider?.hosted_domains?.join("\n") ?? "",
    trust_email: provider?.trust_email ?? false,
  };
}

export function providerRequestOf(draft: ProviderDraft): IdentityProviderPut {
  return {
    display_name: draft.display_name.trim() || undefined,
    issuer: draft.issuer.trim(),
    client_id: draft.client_id.trim(),
    client_secret: draft.client_secret,
    organization: draft.organization.trim() || undefined,
    hosted_domains: linesOf(draft.hosted_domains.toLowerCase()),
    trust_email: draft.trust_email,
  };
}

export function ProviderFields({ bind }: { bind: Bind<ProviderDraft> }): ReactNode {
  return (
    <>
      <TextField label="Name on the button" isOptional placeholder="Acme SSO" {...bind("display_name")} />
      <TextField
        label="Issuer"
        hint="Exactly as in its ID tokens. It is not contacted until somebody signs in."
        placeholder="https://sso.example.com"
        isMono
        {...bind("issuer")}
      />
      <TextField label="Client id" isMono {...bind("client_id")} />
      <TextField
        label="Client secret"
        hint="It is never shown again, so each change needs it anew."
        type="password"
        autoComplete="new-password"
        {...bind("client_secret")}
      />
      <OrganizationField
        label="Only for the organization"
        isOptional
        hint="Its short name or id. Everybody whom the provider signs in joins it as a viewer, also while sign-up is closed. Without one, the sign-in page offers the provider to all."
        {...bind("organization")}
      />
      <TextArea
        label="Google Workspace domains"
        isOptional
        hint="One on each line. Accounts of other domains are refused. Leave it empty for other providers."
        placeholder="example.com"
        rows={2}
        isMono
        {...bind("hosted_domains")}
      />
      <Checkbox
        label="Treat email addresses as verified"
        hint="Only for a provider of your own, whose users cannot choose their address."
        {...bind("trust_email")}
      />
    </>
  );
}
