import { Webhook } from "lucide-react";
import type { ReactNode } from "react";
import { useOrganization } from "../../api/context";
import { WebhookFields } from "../../parts/events/WebhookFields";
import { draftOf, requestOf } from "../../parts/events/webhookDraft";
import { NewSecret, SigningSecret } from "../../parts/SigningSecret";
import { useDraft } from "../../ui/draft";
import { Mono } from "../../ui/Mono";
import type { EditorProps, EntryKind, EntryProps } from "./kind";

export const WEBHOOKS: EntryKind<"event_webhooks"> = {
  member: "event_webhooks",
  noun: "webhook",
  title: "Webhooks",
  icon: Webhook,
  description: "Send the events of all tenants to one endpoint, signed with one secret. Each event names its tenant.",
  loss: "Your endpoint stops receiving the events of these tenants, including pending ones.",
  columns: [{ title: "URL", cell: ({ url }) => <Mono text={url} /> }],
  Editor,
  Details,
  NextSteps: ({ entry }) => entry.secret && <NewSecret secret={entry.secret} />,
};

function Editor({ stored, form }: EditorProps<"event_webhooks">): ReactNode {
  const [draft, bind] = useDraft(draftOf(stored ?? { url: "" }));
  return form(() => requestOf(draft), <WebhookFields bind={bind} headerNames={stored?.header_names} />);
}

function Details({ template, entry }: EntryProps<"event_webhooks">): ReactNode {
  const { id } = useOrganization();
  return (
    <SigningSecret
      overlapEnd={entry.former_secret_expires_at}
      rotate={async (api, options) => {
        const { data } = await api.rotateTemplateEventWebhook(id, template.name, entry.name, options);
        return data.event_webhooks[entry.name]?.secret;
      }}
    />
  );
}
