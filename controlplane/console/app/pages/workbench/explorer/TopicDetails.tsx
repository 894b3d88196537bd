import { MousePointerClick, Send } from "lucide-react";
import { memo, type ReactNode, useMemo, useState } from "react";
import { useTenant } from "../../../api/context";
import { formatNumber } from "../../../format/numbers";
import { formatDistance } from "../../../format/time";
import { ChangedLines } from "../../../parts/difference/ChangedLines";
import { PropertyFacts } from "../../../parts/message/PropertyFacts";
import { Payload, PayloadLine } from "../../../parts/payload/Payload";
import { Badge } from "../../../ui/Badge";
import { Button, ButtonLink } from "../../../ui/Button";
import { Copyable } from "../../../ui/Copy";
import { Empty } from "../../../ui/Empty";
import { Facts, None } from "../../../ui/Facts";
import { Mono } from "../../../ui/Mono";
import { Card, Section } from "../../../ui/Page";
import { Tabs } from "../../../ui/Tabs";
import { formatInstant } from "../MessageRow";
import type { Received } from "./history";
import { ValueChart } from "./ValueChart";
import { comparePayloads } from "./values";
import type { LiveView } from "./view";

const LISTED_MESSAGES_MAX = 10;

export function TopicDetails({ view, topic }: { view: LiveView; topic: string | undefined }): ReactNode {
  const messages = useMemo(() => [...(view.tree.find(topic ?? "")?.history.messages ?? [])], [view, topic]);
  if (messages.length > 0) return <Messages live={messages} now={view.now} />;
  return (
    <Card>
      <Empty icon={MousePointerClick} title={topic ? "No messages yet" : "Select a topic"}>
        {topic ? <Mono text={topic} wraps /> : "See its payload, what changed, and a chart of its values."}
      </Empty>
    </Card>
  );
}

function Messages({ live, now }: { live: readonly Received[]; now: number }): ReactNode {
  const { slug } = useTenant();
  // While the user looks at an earlier message, the list stands still and nothing is dropped from it.
  const [held, setHeld] = useState<{ messages: readonly Received[]; message: Received }>();
  const messages = held?.messages ?? live;
  const message = held?.message ?? live.at(-1);
  if (!message) return null;
  const { topic, number, at, retain } = message;
  const previous = messages[messages.indexOf(message) - 1];
  const tabs = [
    { id: "payload", title: "Payload", content: <Content message={message} /> },
    { id: "changes", title: "Changes", content: <Changes previous={previous} message={message} /> },
  ];
  return (
    <section aria-label="Selected topic" className="flex min-w-0 flex-col gap-4">
      <div className="-mb-2 flex items-start gap-2">
        <div className="min-w-0 grow">
          <h2 className="text-lg">
            <Copyable text={topic} wraps />
          </h2>
          <p className="mt-1 text-muted text-xs">
            Message {formatNumber(number)} · {retain ? "Retained, received" : "Received"} {formatDistance(at, now)}
          </p>
        </div>
        {held && (
          <span className="mt-1 flex shrink-0">
            <Badge tone="warn">Not live</Badge>
          </span>
        )}
        <ButtonLink
          isSmall
          icon={Send}
          link={{ to: "/tenants/$tenant/workbench", params: { tenant: slug }, search: { topic } }}
        >
          Publish
        </ButtonLink>
      </div>
      <Tabs label="Message" tabs={tabs} />
      <ValueChart messages={messages} />
      <Section
        title="History"
        actions={
          <Button isSmall onClick={() => setHeld(held ? undefined : { messages, message })}>
            {held ? "Show latest" : "Hold"}
          </Button>
        }
      >
        <HistoryList messages={messages} current={message} onChoose={(message) => setHeld({ messages, message })} />
      </Section>
    </section>
  );
}

const Content = memo(function Content({ message: { payload, size, properties } }: { message: Received }): ReactNode {
  return (
    <>
      <Payload bytes={payload} size={size} contentType={properties.contentType} />
      <div className="has-[dl:empty]:hidden">
        <Facts>
          <PropertyFacts properties={properties} />
        </Facts>
      </div>
    </>
  );
});

const Changes = memo(function Changes({ previous, message }: { previous?: Received; message: Received }): ReactNode {
  if (!previous) return <None>No earlier message to compare with.</None>;
  const { lines, isPartial } = comparePayloads(previous, message);
  const isSame = lines.every(({ change }) => change === "same");
  return (
    <div className="flex flex-col gap-2">
      <p className="text-muted text-xs">
        {isSame ? "No changes" : "Changes"} since the previous message, at {formatInstant(previous.at)}.
        {isPartial && " Only the start of each payload is compared."}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div tabIndex={0} className="max-h-112 overflow-y-auto rounded-lg">
        <ChangedLines lines={lines} />
      </div>
    </div>
  );
});

interface ListProps {
  messages: readonly Received[];
  current: Received;
  onChoose: (message: Received) => void;
}

/** A row is chosen as soon as it gets the focus, since new messages would push it away. */
function HistoryList({ messages, current, onChoose }: ListProps): ReactNode {
  return (
    <ol aria-label="History" className="divide-y overflow-hidden rounded-lg border">
      {messages
        .slice(-LISTED_MESSAGES_MAX)
        .reverse()
        .map((message) => (
          <li key={message.number}>
            <button
              type="button"
              aria-current={message === current}
              className="flex h-8 w-full items-center gap-3 px-3 text-xs -outline-offset-2 hover:bg-canvas aria-[current=true]:bg-accent-soft"
              onFocus={() => onChoose(message)}
              onClick={() => onChoose(message)}
            >
              <span className="shrink-0 text-muted">{formatInstant(message.at)}</span>
              <span className="truncate">
                <PayloadLine bytes={message.payload} size={message.size} />
              </span>
            </button>
          </li>
        ))}
    </ol>
  );
}
