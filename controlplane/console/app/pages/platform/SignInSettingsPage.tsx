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
    cell: ({ organization }) => (organization ? <OrganizationSlug id={organization} /> : "Everybody"),
  },
];

export function SignInSettingsPage(): ReactNode {
  const [name, setName] = useSearchParam("provider");
  const [isNew, setIsNew] = useSearchParam("new");
  const options = useSignInOptions().data;
  const providers = useList(["listIdentityProviders"], (api, page) => api.listIdentityProviders(page));
  const signUp = useRead(["getSignUpSettings"], (api, signal) => api.getSignUpSettings({ signal }), { isKept: false });
  return (
    <Page title="Sign-in and sign-up" description="How people get into the console, and who may create an account.">
      {options && !options.public_url && (
        <Notice tone="warn" title="Nobody can sign in">
          <Prose text="Only API keys work until the control plane is started with `--public-url`." />
        </Notice>
      )}
      {options?.mail === false && (
        <Notice title="This installation sends no email">
          <Prose text="Invitations are shown as links, and people cannot reset a password by themselves. Start the control plane with `--smtp-url` to change that." />
        </Notice>
      )}
      <Section
        title="Identity providers"
        description="People can sign in at any provider that speaks OpenID Connect."
        actions={<NewLink needs="users:write">New provider</NewLink>}
      >
        <ListTable
          label="Identity providers"
          list={providers}
          columns={COLUMNS}
          rowKey={(provider) => provider.name}
          rowLink={(provider) => searchLink({ provider: provider.name })}
          empty={
            <Empty icon={Fingerprint} title="People sign in only with passwords">
              Add a provider for everybody, or a customer's own one for its single sign-on.
            </Empty>
          }
        />
      </Section>
      <TwoFactorSettings />
      <Section title="Sign-up" description="Whoever signs up gets an organization of their own.">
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
