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
    organization: draft.organization.trim(),
    hosted_domains: linesOf(draft.hosted_domains.toLowerCase()),
    trust_email: draft.trust_email,
  };
}

export function ProviderFields({ bind }: { bind: Bind<ProviderDraft> }): ReactNode {
  return (
    <>
      <TextField label="Display name" isOptional placeholder="Acme SSO" {...bind("display_name")} />
      <TextField
        label="Issuer"
        hint="Must match the issuer in its ID tokens exactly. It is first contacted at sign-in."
        placeholder="https://sso.example.com"
        isMono
        {...bind("issuer")}
      />
      <TextField label="Client ID" isMono {...bind("client_id")} />
      <TextField
        label="Client secret"
        hint="Hidden after you save. Enter it again with each change."
        type="password"
        autoComplete="new-password"
        {...bind("client_secret")}
      />
      <OrganizationField
        label="Restrict to organization"
        isOptional
        hint="Short name or ID. Users of this provider join the organization as viewers, even if sign-up is closed. Leave empty to offer the provider to everyone."
        {...bind("organization")}
      />
      <TextArea
        label="Google Workspace domains"
        isOptional
        hint="One per line. Accounts from other domains are refused. Leave empty for other providers."
        placeholder="example.com"
        rows={2}
        isMono
        {...bind("hosted_domains")}
      />
      <Checkbox
        label="Treat email addresses as verified"
        hint="Enable only for a provider you control, where users cannot choose their email."
        {...bind("trust_email")}
      />
    </>
  );
}
