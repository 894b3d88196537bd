import { type ReactNode, useState } from "react";
import type { Identity, Me, OfferedProvider } from "tessera-sdk";
import { useList } from "../../../api/list";
import { searchLink, useSearchParam } from "../../../api/search";
import { visible } from "../../../format/text";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { ButtonLink } from "../../../ui/Button";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Form } from "../../../ui/Form";
import { SelectField, TextField } from "../../../ui/fields";
import { ListTable } from "../../../ui/ListTable";
import { Dialog } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import type { Column } from "../../../ui/Table";
import { Time } from "../../../ui/Time";

export function Identities({ user }: { user: Me }): ReactNode {
  const [edited, setEdited] = useSearchParam("edit");
  const list = useList(["listIdentities", user.id], (api, options) => api.listIdentities(options), {
    cursorParam: "identities_cursor",
  });
  const providers = useSignInOptions().data?.providers ?? [];
  const titleOfProvider = (name: string): string =>
    visible(providers.find((provider) => provider.name === name)?.display_name ?? name);
  const columns: readonly Column<Identity>[] = [
    { title: "Provider", cell: ({ provider }) => titleOfProvider(provider) },
    { title: "Account ID", from: "sm", cell: ({ subject }) => <Mono text={subject} /> },
    { title: "Linked", width: "w-32", from: "md", cell: ({ created_at }) => <Time at={created_at} /> },
    {
      title: "Actions",
      width: "w-22",
      isActions: true,
      cell: ({ provider }) => (
        <ConfirmButton
          label="Unlink"
          title={`Unlink ${titleOfProvider(provider)}?`}
          variant="quiet"
          isSmall
          send={(api) => api.deleteIdentity(provider)}
          done="Identity provider unlinked."
        >
          <p>You can no longer sign in through it.</p>
          {!user.has_password && <p>You have no password. Without another provider, you will need a password reset.</p>}
        </ConfirmButton>
      ),
    },
  ];
  return (
    <Section
      title="Identity providers"
      actions={<ButtonLink link={searchLink({ edit: "provider" })}>Link provider</ButtonLink>}
    >
      <ListTable
        label="Identity providers"
        list={list}
        columns={columns}
        rowKey={({ provider, subject }) => `${provider} ${subject}`}
        empty={<p className="px-4 py-3 text-muted">No linked providers. Link one to sign in without a password.</p>}
      />
      {edited === "provider" && <LinkDialog providers={providers} onClose={() => setEdited(undefined)} />}
    </Section>
  );
}

/** The providers of organizations are not listed, so their users must know the name. */
const BY_NAME = "";

function LinkDialog({ providers, onClose }: { providers: readonly OfferedProvider[]; onClose: () => void }): ReactNode {
  const [choice, setChoice] = useState<string>();
  const [name, setName] = useState("");
  const chosen = choice ?? providers[0]?.name ?? BY_NAME;
  const choices = [
    ...providers.map((provider) => ({ value: provider.name, label: visible(provider.display_name) })),
    { value: BY_NAME, label: "My organization's provider" },
  ];
  return (
    <Dialog title="Link identity provider" onClose={onClose}>
      <Form
        submit="Continue to provider"
        isForBrowser
        changesNothing
        send={(api) => api.beginOidcSignIn({ provider: chosen === BY_NAME ? name.trim() : chosen })}
        onDone={({ data }) => location.assign(data.authorization_url)}
      >
        <p className="text-muted">You will be redirected to the provider to sign in and link your account.</p>
        {providers.length > 0 && <SelectField label="Provider" choices={choices} value={chosen} onChange={setChoice} />}
        {chosen === BY_NAME && (
          <TextField
            label="Provider name"
            hint="Ask your administrator if you do not know it."
            pointer="/provider"
            isMono
            value={name}
            onChange={setName}
          />
        )}
      </Form>
    </Dialog>
  );
}
