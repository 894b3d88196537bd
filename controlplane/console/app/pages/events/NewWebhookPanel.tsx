import { type ReactNode, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { InvalidField, unlessMissing } from "../../api/failure";
import { useChangeSearch } from "../../api/search";
import { WebhookFields } from "../../parts/events/WebhookFields";
import { draftOf, requestOf } from "../../parts/events/webhookDraft";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Panel } from "../../ui/Modal";
import { WebhookSecret } from "./WebhookSecret";

const NAME = /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/;

export function NewWebhookPanel({ onClose }: { onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const change = useChangeSearch();
  const [name, setName] = useState("");
  const [draft, bind] = useDraft(draftOf({ url: "" }));
  const [secret, setSecret] = useState<string>();
  const openWebhook = (): void => change({ new: undefined, webhook: name }, { replace: true });
  const check = async (api: Tessera): Promise<void> => {
    if (!NAME.test(name))
      throw new InvalidField("/name", "Use up to 63 lowercase letters, digits and hyphens, starting with a letter.");
    if (await unlessMissing(api.getEventWebhook(tenant.id, name)))
      throw new InvalidField("/name", "A webhook with this name already exists.");
  };
  return (
    <Panel title="New webhook" onClose={onClose}>
      {secret === undefined ? (
        <Form
          submit="Create webhook"
          needs="tenants:write"
          check={check}
          send={(api) => api.putEventWebhook(tenant.id, name, requestOf(draft), { ...APPLIED, ifNoneMatch: "*" })}
          done="Webhook created."
          onDone={({ data }) => setSecret(data.secret)}
          onCancel={onClose}
        >
          <TextField
            label="Name"
            hint="Lowercase letters, digits and hyphens. It cannot be changed."
            placeholder="backend"
            pointer="/name"
            isMono
            value={name}
            onChange={setName}
          />
          <WebhookFields bind={bind} />
        </Form>
      ) : (
        <WebhookSecret secret={secret} onDone={openWebhook} />
      )}
    </Panel>
  );
}
