import { Fingerprint } from "lucide-react";
import type { ReactNode } from "react";
import type { IdentityProvider } from "tessera-sdk";
import { useList } from "../../api/list";
import { useRead } from "../../api/read";
import { searchLink, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { OrganizationSlug } from "../../parts/organizations/OrganizationSlug";
import { useSignInOptions } from "../../parts/people/signInOptions";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { NewLink } from "../../ui/NewLink";
import { Notice } from "../../ui/Notice";
import { Card, Page, Section } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import type { Column } from "../../ui/Table";
import { NewProviderPanel } from "./sign-in/NewProviderPanel";
import { ProviderPanel } from "./sign-in/ProviderPanel";
import { SignUpForm } from "./sign-in/SignUpForm";
import { TwoFactorSettings } from "./sign-in/TwoFactorSettings";

const COLUMNS: readonly Column<IdentityProvider>[] = [
  { title: "Name", cell: ({ display_name }) => visible(display_name) },
  { title: "Issuer", from: "sm", cell: ({ issuer }) => <Mono text={issuer} /> },
  {
    title: "For",
    width: "w-40",
    cell: ({ organization }) => (organization ? <OrganizationSlug id={organization} /> : "Everyone"),
  },
];

export function SignInSettingsPage(): ReactNode {
  const [name, setName] = useSearchParam("provider");
  const [isNew, setIsNew] = useSearchParam("new");
  const options = useSignInOptions().data;
  const providers = useList(["listIdentityProviders"], (api, page) => api.listIdentityProviders(page));
  const signUp = useRead(["getSignUpSettings"], (api, signal) => api.getSignUpSettings({ signal }), { isKept: false });
  return (
    <Page title="Sign-in and sign-up" description="Configure how users sign in and who can create an account.">
      {options && !options.public_url && (
        <Notice tone="warn" title="Sign-in is unavailable">
          <Prose text="Only API keys work until the control plane is started with `--public-url`." />
        </Notice>
      )}
      {options?.mail === false && (
        <Notice title="Email is not configured">
          <Prose text="Invitations are shown as links, and users cannot reset their own passwords. Start the control plane with `--smtp-url` to send email." />
        </Notice>
      )}
      <Section
        title="Identity providers"
        description="Let users sign in with any OpenID Connect provider."
        actions={<NewLink needs="users:write">New provider</NewLink>}
      >
        <ListTable
          label="Identity providers"
          list={providers}
          columns={COLUMNS}
          rowKey={(provider) => provider.name}
          rowLink={(provider) => searchLink({ provider: provider.name })}
          empty={
            <Empty icon={Fingerprint} title="No identity providers">
              Add a provider for all users, or for one customer's single sign-on.
            </Empty>
          }
        />
      </Section>
      <TwoFactorSettings />
      <Section title="Sign-up" description="Each sign-up creates a new organization.">
        <Card className="max-w-2xl">
          <Loaded read={signUp} skeleton={<Skeleton className="h-96" />}>
            {(stored) => <SignUpForm stored={stored} />}
          </Loaded>
        </Card>
      </Section>
      {isNew !== undefined && <NewProviderPanel onClose={() => setIsNew(undefined)} />}
      {name !== undefined && <ProviderPanel key={name} name={name} onClose={() => setName(undefined)} />}
    </Page>
  );
}
