import { type ReactNode, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { InvalidField, unlessMissing } from "../../../api/failure";
import { useChangeSearch } from "../../../api/search";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { SLUG_RULE } from "../../../parts/tenants/slug";
import { Copyable } from "../../../ui/Copy";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Panel } from "../../../ui/Modal";
import { Notice } from "../../../ui/Notice";
import { ProviderFields, providerDraftOf, providerRequestOf } from "./ProviderFields";

const NAME = /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/;

export function NewProviderPanel({ onClose }: { onClose: () => void }): ReactNode {
  const change = useChangeSearch();
  const [name, setName] = useState("");
  const [draft, bind] = useDraft(providerDraftOf());
  const origin = useSignInOptions().data?.public_url;
  const check = async (api: Tessera): Promise<void> => {
    if (!NAME.test(name))
      throw new InvalidField("/name", "Use up to 63 lowercase letters, digits and hyphens, starting with a letter.");
    if (await unlessMissing(api.getIdentityProvider(name)))
      throw new InvalidField("/name", "A provider with this name already exists.");
  };
  return (
    <Panel title="New identity provider" onClose={onClose}>
      <Form
        submit="Create provider"
        needs="users:write"
        check={check}
        send={(api) => api.putIdentityProvider(name, providerRequestOf(draft), { ifNoneMatch: "*" })}
        done="Identity provider created."
        onDone={() => change({ new: undefined, provider: name }, { replace: true })}
        onCancel={onClose}
      >
        <TextField
          label="Short name"
          hint={`${SLUG_RULE} It cannot be changed.`}
          placeholder="sso"
          pointer="/name"
          isMono
          value={name}
          onChange={setName}
        />
        {origin && (
          <Notice title="Register an application at the provider with this redirect URI">
            <Copyable text={`${origin}/console/login/oidc/${name || "SHORT-NAME"}`} wraps />
          </Notice>
        )}
        <ProviderFields bind={bind} />
      </Form>
    </Panel>
  );
}
