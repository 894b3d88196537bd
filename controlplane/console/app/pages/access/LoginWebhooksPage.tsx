import { Webhook } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { LoginWebhook } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { formatDuration } from "../../format/time";
import { PolicyName, PolicySection } from "../../parts/policy/PolicySummary";
import { WebhookAddress } from "../../parts/WebhookAddress";
import { Fact, Facts } from "../../ui/Facts";
import { Checkbox } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Time } from "../../ui/Time";
import { HistoryFacts } from "./HistoryFacts";
import { DEFAULT_CACHE_SECONDS, LoginWebhookEditor } from "./login-webhooks/LoginWebhookEditor";
import { WebhookProtocol } from "./login-webhooks/WebhookProtocol";
import type { ObjectKind } from "./objects/kind";
import { ObjectsPage } from "./objects/ObjectsPage";
import { RotateButton } from "./RotateButton";

const LOGIN_WEBHOOKS: ObjectKind<LoginWebhook> = {
  noun: "login webhook",
  title: "Login webhooks",
  description: "Authenticate devices with your own HTTP service when their username has no credential.",
  icon: Webhook,
  advice: "Use a login webhook to keep device passwords in your own database.",
  loss: "Devices that rely on this webhook can no longer connect. Its signing secret is deleted.",
  param: "webhook",
  columns: [
    { title: "URL", cell: ({ url }) => <Mono text={url} /> },
    { title: "Policy", cell: (webhook) => <PolicyName of={webhook} />, width: "w-36", from: "sm" },
  ],
  list: (api, ...request) => api.listLoginWebhooks(...request),
  get: (api, ...request) => api.getLoginWebhook(...request),
  remove: (api, tenant, name) => api.deleteLoginWebhook(tenant, name, APPLIED),
  Details: WebhookDetails,
  Editor: LoginWebhookEditor,
  Actions: RotateWebhookSecret,
};

export function LoginWebhooksPage(): ReactNode {
  return <ObjectsPage kind={LOGIN_WEBHOOKS} />;
}

function WebhookDetails({ object: webhook }: { object: LoginWebhook }): ReactNode {
  return (
    <>
      <Facts>
        <Fact name="URL">
          <WebhookAddress url={webhook.url} />
        </Fact>
        <Fact name="Cache duration">{formatDuration(webhook.cache_seconds ?? DEFAULT_CACHE_SECONDS)}</Fact>
        {webhook.former_secret_expires_at && (
          <Fact name="Previous secret expires">
            <Time at={webhook.former_secret_expires_at} />
          </Fact>
        )}
        <HistoryFacts of={webhook} />
      </Facts>
      <PolicySection of={webhook} />
      <WebhookProtocol />
    </>
  );
}

function RotateWebhookSecret({ object: { name } }: { object: LoginWebhook }): ReactNode {
  const tenant = useTenant();
  const [hasLeaked, setHasLeaked] = useState(false);
  const options = { ...APPLIED, overlapSeconds: hasLeaked ? 0 : undefined };
  return (
    <RotateButton label="Rotate secret" send={(api) => api.rotateLoginWebhook(tenant.id, name, options)}>
      <p className="text-muted">
        Requests are signed with both secrets for 24 hours, so you have time to update your service.
      </p>
      <Checkbox
        label="Revoke previous secret now"
        hint="Choose this if the secret was compromised."
        value={hasLeaked}
        onChange={setHasLeaked}
      />
    </RotateButton>
  );
}
