import { useNavigate } from "@tanstack/react-router";
import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Integration, Versioned } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { draftOf, requestOf } from "../../parts/integrations/draft";
import { IntegrationFields } from "../../parts/integrations/IntegrationFields";
import { NewSecret, SigningSecret } from "../../parts/SigningSecret";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";

interface Props {
  current: Versioned<Integration>;
  onSaved: (saved: Versioned<Integration>) => void;
}

export function SettingsTab({ current, onSaved }: Props): ReactNode {
  const { id, slug: tenant } = useTenant();
  const navigate = useNavigate();
  const { name, target } = current.data;
  const [base, setBase] = useState(current);
  const saved = (version: Versioned<Integration>): void => {
    setBase(version);
    onSaved(version);
  };
  return (
    <div className="flex max-w-2xl flex-col gap-6">
      {base.data.signing_secret && <NewSecret secret={base.data.signing_secret} />}
      <SettingsForm key={base.etag} {...{ base, current }} onSaved={saved} />
      <hr />
      {target.http && (
        <SigningSecret
          overlapEnd={current.data.former_secret_expires_at}
          rotate={async (api, options) => (await api.rotateIntegrationSecret(id, name, options)).data.signing_secret}
        />
      )}
      <div>
        <ConfirmButton
          label="Delete integration"
          title="Delete this integration?"
          icon={Trash2}
          needs="tenants:write"
          name={name}
          send={(api) => api.deleteIntegration(id, name, APPLIED)}
          done="Integration deleted."
          onDone={() => navigate({ to: "/tenants/$tenant/integrations", params: { tenant }, ignoreBlocker: true })}
        >
          Its backlog and dead letters are deleted permanently. Messages that were delivered stay at the target.
        </ConfirmButton>
      </div>
    </div>
  );
}

/** `base` is the version from which the draft is made. */
function SettingsForm({ base, current, onSaved }: Props & { base: Versioned<Integration> }): ReactNode {
  const { id } = useTenant();
  const [draft, bind] = useDraft(draftOf(base.data));
  // A pause or a rotation makes a new version too, but changes nothing that this form would overwrite.
  const hasSameSettings = JSON.stringify(draftOf(base.data)) === JSON.stringify(draftOf(current.data));
  const ifMatch = hasSameSettings && current.data.revision > base.data.revision ? current.etag : base.etag;
  return (
    <Form
      submit="Save and test"
      needs="tenants:write"
      send={(api) => api.putIntegration(id, base.data.name, requestOf(draft, base.data), { ...APPLIED, ifMatch })}
      done="Integration saved."
      onDone={onSaved}
    >
      <IntegrationFields bind={bind} stored={base.data} />
    </Form>
  );
}
