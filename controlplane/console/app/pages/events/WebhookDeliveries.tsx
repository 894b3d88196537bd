import { Send, Webhook } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { EventWebhook, EventWebhookStatus, WebhookAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatCount, formatNumber } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { TurnOnEventLog } from "../../parts/events/EventLogOff";
import { titleOfType } from "../../parts/events/types";
import { WebhookAddress } from "../../parts/WebhookAddress";
import { Status } from "../../ui/Badge";
import { Empty } from "../../ui/Empty";
import { Fact, Facts, None } from "../../ui/Facts";
import { ReadTable } from "../../ui/ListTable";
import { NodesMissing } from "../../ui/NodesMissing";
import { Notice } from "../../ui/Notice";
import { Section, Toolbar } from "../../ui/Page";
import { PauseButton } from "../../ui/PauseButton";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { WriteButton } from "../../ui/WriteButton";
import { ResendButton } from "./ResendButton";

const REFRESH_MS = 3_000;

/** Two requests may be equal in all else. */
type NumberedAttempt = WebhookAttempt & { position: number };

const COLUMNS: readonly Column<NumberedAttempt>[] = [
  { title: "Sent", width: "w-28", cell: ({ time }) => <Time at={time} /> },
  {
    title: "Result",
    wraps: true,
    cell: (attempt) => (
      <>
        <Status tone={attempt.accepted ? "good" : "bad"}>{attempt.accepted ? "Accepted" : "Failed"}</Status>{" "}
        <span className="ml-1 text-muted">{outcomeOf(attempt)}</span>
      </>
    ),
  },
  { title: "Events", width: "w-20", isNumber: true, cell: ({ events }) => formatNumber(events) },
];

function outcomeOf({ error, status }: WebhookAttempt): string {
  return error ? visible(sentence(error)) : `The status is ${status}.`;
}

/** How far a webhook has got, and how its last requests went. */
export function WebhookDeliveries({ webhook }: { webhook: EventWebhook }): ReactNode {
  const tenant = useTenant();
  const { name, url, events = [], event_log } = webhook;
  const [test, setTest] = useState<WebhookAttempt>();
  const read = useRead(
    ["getEventWebhookStatus", tenant.id, webhook.id],
    async (api, signal) => (await api.getEventWebhookStatus(tenant.id, name, { signal })).data,
    { refreshMs: REFRESH_MS },
  );
  return (
    <>
      <Facts>
        <Fact name="Address">
          <WebhookAddress url={url} />
        </Fact>
        <Fact name="Events">{events.map(titleOfType).join(", ") || "All types"}</Fact>
        <Fact name="Backlog">{read.data ? <Backlog status={read.data} /> : <None>–</None>}</Fact>
      </Facts>
      <Toolbar>
        <WriteButton
          icon={Send}
          needs="tenants:write"
          send={(api) => api.testEventWebhook(tenant.id, name)}
          onDone={({ data }) => setTest(data)}
        >
          Send a test event
        </WriteButton>
        {event_log ? <ResendButton name={name} /> : <TurnOnEventLog />}
      </Toolbar>
      {test && (
        <Notice
          tone={test.accepted ? "good" : "bad"}
          title={`The test ${test.accepted ? "was accepted" : "has failed"}`}
        >
          {outcomeOf(test)}
        </Notice>
      )}
      <Section title="Last requests" actions={<PauseButton />}>
        <NodesMissing count={read.data?.nodes_missing} consequence="requests may be missing here" />
        <ReadTable
          label="Last requests"
          read={read}
          rows={({ attempts }) => attempts.map((attempt, position) => ({ ...attempt, position }))}
          columns={COLUMNS}
          rowKey={({ position }) => position}
          empty={
            <Empty icon={Webhook} title="There are no recent requests">
              Send a test event to see whether your service accepts it.
            </Empty>
          }
        />
      </Section>
    </>
  );
}

function Backlog({ status: { event_log, backlog } }: { status: EventWebhookStatus }): ReactNode {
  if (!event_log) return <None>Not kept, since the event log is off</None>;
  if (backlog === 0) return <Status tone="good">Up to date</Status>;
  return <Status tone="warn">{formatCount(backlog, "event")} behind</Status>;
}
