import { Plus, Webhook } from "lucide-react";
import type { ReactNode } from "react";
import type { EventWebhook } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { formatCount } from "../../format/numbers";
import { hasEventLog, TurnOnEventLog } from "../../parts/events/EventLogOff";
import { titleOfType } from "../../parts/events/types";
import { NameOf } from "../../parts/templates/Managed";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { NewWebhookPanel } from "./NewWebhookPanel";
import { WebhookPanel } from "./WebhookPanel";

const COLUMNS: readonly Column<EventWebhook>[] = [
  { title: "Name", width: "w-1/3 @2xl:w-1/5", cell: (webhook) => <NameOf object={webhook} /> },
  { title: "URL", cell: ({ url }) => <Mono text={url} /> },
  { title: "Events", width: "w-44", from: "sm", cell: ({ events = [] }) => summaryOf(events) },
  { title: "Changed", width: "w-32", from: "md", cell: ({ updated_at }) => <Time at={updated_at} /> },
];

function summaryOf(types: readonly string[]): string {
  const [first] = types;
  if (first === undefined) return "All types";
  return types.length === 1 ? titleOfType(first) : formatCount(types.length, "type");
}

export function WebhooksPage(): ReactNode {
  const tenant = useTenant();
  const [name] = useSearchParam("webhook");
  const [isNew] = useSearchParam("new");
  const change = useChangeSearch();
  const close = (): void => change({ webhook: undefined, new: undefined, tab: undefined });
  const list = useList(["listEventWebhooks", tenant.id], (api, options) => api.listEventWebhooks(tenant.id, options));
  const hasWebhooks = Boolean(list.read.data?.data.length);
  const newLink = { link: searchLink({ new: "" }), icon: Plus, needs: "tenants:write" };
  return (
    <Page
      title="Webhooks"
      description="Send this tenant's events to your endpoint as signed HTTPS requests."
      actions={
        <ButtonLink {...newLink} variant="primary">
          New webhook
        </ButtonLink>
      }
    >
      <ListTable
        label="Webhooks"
        list={list}
        columns={COLUMNS}
        rowKey={({ id }) => id}
        rowLink={({ name }) => searchLink({ webhook: name })}
        empty={
          <Empty icon={Webhook} title="No webhooks yet" action={<ButtonLink {...newLink}>Create webhook</ButtonLink>}>
            Notify your backend when a device connects, disconnects or is refused.
          </Empty>
        }
      />
      {hasWebhooks && !hasEventLog(tenant) && (
        <Notice title="The event log is off" action={<TurnOnEventLog isSmall />}>
          Without it, events can be lost during a long endpoint outage and cannot be resent.
        </Notice>
      )}
      {isNew !== undefined && <NewWebhookPanel onClose={close} />}
      {name !== undefined && <WebhookPanel key={name} name={name} onClose={close} />}
    </Page>
  );
}
