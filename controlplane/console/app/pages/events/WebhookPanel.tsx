import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { ManagedNotice } from "../../parts/templates/Managed";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Tabs } from "../../ui/Tabs";
import { WebhookDeliveries } from "./WebhookDeliveries";
import { WebhookSettings } from "./WebhookSettings";

export function WebhookPanel({ name, onClose }: { name: string; onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const read = useRead(
    ["getEventWebhook", tenant.id, name],
    (api, signal) => api.getEventWebhook(tenant.id, name, { signal }),
    { isKept: false },
  );
  return (
    <Panel kind="Webhook" title={name} onClose={onClose}>
      <Loaded read={read}>
        {(webhook) =>
          webhook.data.managed_by ? (
            <>
              <ManagedNotice object={webhook.data} tab="event_webhooks" />
              <WebhookDeliveries webhook={webhook.data} />
            </>
          ) : (
            <Tabs
              label="Webhook views"
              tabs={[
                { id: "deliveries", title: "Deliveries", content: <WebhookDeliveries webhook={webhook.data} /> },
                {
                  id: "settings",
                  title: "Settings",
                  content: <WebhookSettings webhook={webhook} onDeleted={onClose} />,
                },
              ]}
            />
          )
        }
      </Loaded>
    </Panel>
  );
}
