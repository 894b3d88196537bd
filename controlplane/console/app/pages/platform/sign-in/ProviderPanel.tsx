import { type ReactNode, useState } from "react";
import type { IdentityProvider, Versioned } from "tessera-sdk";
import { useRead } from "../../../api/read";
import { OrganizationSlug } from "../../../parts/organizations/OrganizationSlug";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Copyable } from "../../../ui/Copy";
import { useDraft } from "../../../ui/draft";
import { Fact, Facts } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { Loaded } from "../../../ui/Loaded";
import { Panel } from "../../../ui/Modal";
import { Section, Toolbar } from "../../../ui/Page";
import { Time } from "../../../ui/Time";
import { ProviderFields, providerDraftOf, providerRequestOf } from "./ProviderFields";

export function ProviderPanel({ name, onClose }: { name: string; onClose: () => void }): ReactNode {
  const read = useRead(["getIdentityProvider", name], (api, signal) => api.getIdentityProvider(name, { signal }), {
    isKept: false,
  });
  return (
    <Panel kind="Identity provider" title={name} onClose={onClose}>
      <Loaded read={read}>
        {(stored) => (
          <>
            <Facts>
              <Fact name="Redirect URI">
                {stored.data.redirect_uri && <Copyable text={stored.data.redirect_uri} wraps />}
              </Fact>
              <Fact name="For">
                {stored.data.organization ? <OrganizationSlug id={stored.data.organization} /> : "Everyone"}
              </Fact>
              <Fact name="Created">
                <Time at={stored.data.created_at} />
              </Fact>
            </Facts>
            <ProviderForm stored={stored} onSaved={onClose} />
            <Section title="Delete" description="Its users keep their accounts, and stay signed in.">
              <Toolbar>
                <ConfirmButton
                  label="Delete provider"
                  title="Delete this identity provider?"
                  name={name}
                  needs="users:write"
                  send={(api) => api.deleteIdentityProvider(name)}
                  done="Identity provider deleted."
                  onDone={onClose}
                >
                  <p>
                    Users can no longer sign in with this provider. Those without another sign-in method will need a
                    password reset.
                  </p>
                  {stored.data.organization && (
                    <p>If the organization has no other provider, its members get access without single sign-on.</p>
                  )}
                </ConfirmButton>
              </Toolbar>
            </Section>
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function ProviderForm({ stored, onSaved }: { stored: Versioned<IdentityProvider>; onSaved: () => void }): ReactNode {
  const [ifMatch] = useState(stored.etag);
  const [draft, bind] = useDraft(providerDraftOf(stored.data));
  return (
    <Form
      submit="Save"
      needs="users:write"
      send={(api) => api.putIdentityProvider(stored.data.name, providerRequestOf(draft), { ifMatch })}
      done="Identity provider saved."
      onDone={onSaved}
    >
      <ProviderFields bind={bind} />
    </Form>
  );
}
