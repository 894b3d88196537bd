import { KeyRound, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { EventWebhook, Versioned } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { formatDateTime } from "../../format/time";
import { WebhookFields } from "../../parts/events/WebhookFields";
import { draftOf, requestOf } from "../../parts/events/webhookDraft";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { SelectField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Section } from "../../ui/Page";
import { WebhookSecret } from "./WebhookSecret";

const OVERLAPS = [
  { value: "0", label: "Revoke now" },
  { value: "3600", label: "Expire in 1 hour" },
  { value: "86400", label: "Expire in 1 day" },
  { value: "604800", label: "Expire in 7 days" },
  { value: "2592000", label: "Expire in 30 days" },
];

interface Props {
  webhook: Versioned<EventWebhook>;
  onDeleted: () => void;
}

export function WebhookSettings({ webhook, onDeleted }: Props): ReactNode {
  const tenant = useTenant();
  const { name, former_secret_expires_at: overlapEnd } = webhook.data;
  const [draft, bind] = useDraft(draftOf(webhook.data));
  // The version that the draft was made from. Only writes of this panel move it on.
  const [etag, setEtag] = useState(webhook.etag);
  const [isRotating, setIsRotating] = useState(false);
  return (
    <>
      <Form
        submit="Save"
        needs="tenants:write"
        send={(api) => api.putEventWebhook(tenant.id, name, requestOf(draft), { ...APPLIED, ifMatch: etag })}
        done="Webhook saved."
        onDone={(saved) => {
          setEtag(saved.etag);
          bind("replacesHeaders").onChange(false);
          bind("headers").onChange("");
        }}
      >
        <WebhookFields bind={bind} headerNames={webhook.data.header_names} />
      </Form>
      <hr />
      <Section
        title="Secret"
        description={
          overlapEnd
            ? `Until ${formatDateTime(overlapEnd)}, requests are also signed with the previous secret.`
            : "Used to sign requests. It cannot be shown again."
        }
        actions={
          <Button icon={KeyRound} needs="tenants:write" onClick={() => setIsRotating(true)}>
            Rotate secret
          </Button>
        }
      >
        {isRotating && <RotateDialog {...{ name, etag }} onRotated={setEtag} onClose={() => setIsRotating(false)} />}
      </Section>
      <hr />
      <div>
        <ConfirmButton
          label="Delete webhook"
          title="Delete this webhook?"
          icon={Trash2}
          needs="tenants:write"
          name={name}
          send={(api) => api.deleteEventWebhook(tenant.id, name, APPLIED)}
          done="Webhook deleted."
          onDone={onDeleted}
        >
          Your endpoint will stop receiving events, including pending ones. This cannot be undone.
        </ConfirmButton>
      </div>
    </>
  );
}

interface RotateProps {
  name: string;
  etag: string;
  onRotated: (etag: string) => void;
  onClose: () => void;
}

function RotateDialog({ name, etag, onRotated, onClose }: RotateProps): ReactNode {
  const tenant = useTenant();
  const [overlap, setOverlap] = useState("86400");
  const [secret, setSecret] = useState<string>();
  return (
    <Dialog title="Rotate secret" onClose={onClose}>
      {secret === undefined ? (
        <Form
          submit="Rotate"
          send={(api) =>
            api.rotateEventWebhook(tenant.id, name, { ...APPLIED, ifMatch: etag, overlapSeconds: Number(overlap) })
          }
          done="Secret rotated."
          onDone={(rotated) => {
            setSecret(rotated.data.secret);
            onRotated(rotated.etag);
          }}
          onCancel={onClose}
        >
          <SelectField
            label="Previous secret"
            hint="Until it expires, requests are signed with both secrets, so you have time to deploy the new one."
            choices={OVERLAPS}
            value={overlap}
            onChange={setOverlap}
          />
        </Form>
      ) : (
        <WebhookSecret secret={secret} onDone={onClose} />
      )}
    </Dialog>
  );
}
