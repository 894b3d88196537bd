import { Send, Webhook } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { EventWebhook, EventWebhookStatus, WebhookAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatCount, formatNumber } from "../../format/numbers";
import { TurnOnEventLog } from "../../parts/events/EventLogOff";
import { titleOfType } from "../../parts/events/types";
import { WebhookAddress } from "../../parts/WebhookAddress";
import { Status } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Fact, Facts, None } from "../../ui/Facts";
import { ReadTable } from "../../ui/ListTable";
import { NodesMissing } from "../../ui/NodesMissing";
import { Section, Toolbar } from "../../ui/Page";
import { PauseButton } from "../../ui/PauseButton";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { WriteButton } from "../../ui/WriteButton";
import { DeliveryDialog, DeliveryDuration, DeliveryResult } from "./DeliveryDialog";
import { ResendButton } from "./ResendButton";
import { SampleEvent } from "./SampleEvent";

const REFRESH_MS = 3_000;

/** Two requests may be equal in all else. */
type NumberedAttempt = WebhookAttempt & { position: number };

const COLUMNS: readonly Column<NumberedAttempt>[] = [
  { title: "Sent", width: "w-28", cell: ({ time }) => <Time at={time} /> },
  { title: "Status", cell: (attempt) => <DeliveryResult attempt={attempt} /> },
  { title: "Events", width: "w-20", isNumber: true, from: "sm", cell: ({ events }) => formatNumber(events) },
  {
    title: "Duration",
    width: "w-24",
    isNumber: true,
    from: "sm",
    cell: (attempt) => <DeliveryDuration attempt={attempt} />,
  },
];

/** How far a webhook has got, and how its last requests went. */
export function WebhookDeliveries({ webhook }: { webhook: EventWebhook }): ReactNode {
  const tenant = useTenant();
  const { name, url, events = [], event_log } = webhook;
  // It is a copy, so that it stays open when newer deliveries push it out of the list.
  const [shown, setShown] = useState<{ title: string; attempt: WebhookAttempt }>();
  const view: Column<NumberedAttempt> = {
    title: "Details",
    width: "w-20",
    isActions: true,
    cell: (attempt) => (
      <Button isSmall onClick={() => setShown({ title: "Delivery", attempt })}>
        View
      </Button>
    ),
  };
  const read = useRead(
    ["getEventWebhookStatus", tenant.id, webhook.id],
    async (api, signal) => (await api.getEventWebhookStatus(tenant.id, name, { signal })).data,
    { refreshMs: REFRESH_MS },
  );
  return (
    <>
      <Facts>
        <Fact name="URL">
          <WebhookAddress url={url} />
        </Fact>
        <Fact name="Events">{events.map(titleOfType).join(", ") || "All events"}</Fact>
        <Fact name="Backlog">{read.data ? <Backlog status={read.data} /> : <None>–</None>}</Fact>
      </Facts>
      <Toolbar>
        <WriteButton
          icon={Send}
          needs="tenants:write"
          send={(api) => api.testEventWebhook(tenant.id, name)}
          onDone={({ data }) => setShown({ title: "Test delivery", attempt: data })}
        >
          Send test event
        </WriteButton>
        {event_log ? <ResendButton name={name} /> : <TurnOnEventLog />}
      </Toolbar>
      <SampleEvent webhook={webhook} />
      {shown && <DeliveryDialog {...shown} onClose={() => setShown(undefined)} />}
      <Section title="Recent deliveries" actions={<PauseButton />}>
        <NodesMissing count={read.data?.nodes_missing} consequence="deliveries may be missing" />
        <ReadTable
          label="Recent deliveries"
          read={read}
          rows={({ attempts }) => attempts.map((attempt, position) => ({ ...attempt, position }))}
          columns={[...COLUMNS, view]}
          rowKey={({ position }) => position}
          empty={
            <Empty icon={Webhook} title="No recent deliveries">
              Send a test event to check your endpoint.
            </Empty>
          }
        />
      </Section>
    </>
  );
}

function Backlog({ status: { event_log, backlog } }: { status: EventWebhookStatus }): ReactNode {
  if (!event_log) return <None>Requires the event log</None>;
  if (backlog === 0) return <Status tone="good">Up to date</Status>;
  return <Status tone="warn">{formatCount(backlog, "event")} behind</Status>;
}
