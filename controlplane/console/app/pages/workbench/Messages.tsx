import { Eraser, Inbox, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useFilter, useSearchParam } from "../../api/search";
import { useStore } from "../../api/store";
import { formatBytes, formatNumber } from "../../format/numbers";
import type { Message } from "../../parts/message/message";
import { Button } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Section, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { BYTES_MAX, ENTRIES_MAX, type Entry } from "./log";
import { MessageList } from "./MessageList";
import { MessagePanel } from "./MessagePanel";
import type { Workbench } from "./workbench";

interface Props {
  workbench: Workbench;
  /** Puts a message into the form. */
  onCompose: (message: Partial<Message>) => void;
}

export function Messages({ workbench, onCompose }: Props): ReactNode {
  const [query, setQuery] = useFilter("q");
  const [openId, setOpenId] = useSearchParam("message");
  // The panel has its own reference, since the log may drop the message at any moment.
  const [chosen, setChosen] = useState<Entry>();
  const opened = chosen && String(chosen.id) === openId ? chosen : undefined;
  const open = (entry: Entry): void => {
    setChosen(entry);
    setOpenId(String(entry.id));
  };
  const compose = (message: Partial<Message>): void => {
    onCompose(message);
    setOpenId(undefined);
  };
  return (
    <Section title="Messages">
      <Toolbar>
        <SearchBox label="Text or topic filter" value={query} onChange={setQuery} />
        <Button icon={Eraser} className="ml-auto" onClick={() => workbench.traffic.clear()}>
          Clear
        </Button>
      </Toolbar>
      <LiveMessages workbench={workbench} query={query} isCovered={opened !== undefined} onOpen={open} />
      {opened && <MessagePanel entry={opened} onCompose={compose} onClose={() => setOpenId(undefined)} />}
    </Section>
  );
}

interface LiveProps {
  workbench: Workbench;
  query: string;
  isCovered: boolean;
  onOpen: (entry: Entry) => void;
}

/** All that is rendered again when messages arrive. */
function LiveMessages({ workbench, ...list }: LiveProps): ReactNode {
  const { entries, received, sent, perSecond, clears } = useStore(workbench.traffic.snapshot);
  const empty =
    entries.length > 0 ? (
      <Empty icon={SearchX} title="No results">
        No message has this text in its topic or at the start of its payload.
      </Empty>
    ) : (
      <Empty icon={Inbox} title="No messages yet">
        <NextStep workbench={workbench} /> The last {formatNumber(ENTRIES_MAX)} messages are kept here, up to{" "}
        {formatBytes(BYTES_MAX)}.
      </Empty>
    );
  return (
    <div className="overflow-hidden rounded-lg border">
      <p className="flex min-h-9 flex-wrap items-center gap-x-4 border-b bg-canvas px-3 py-1 text-muted text-xs">
        <Figure value={received} unit="received" />
        <Figure value={sent} unit="sent" />
        <Figure value={entries.length} unit="kept" />
        <span className="ml-auto">
          <Figure value={perSecond} unit="per second" />
        </span>
      </p>
      <MessageList key={`${clears} ${list.query}`} entries={entries} empty={empty} {...list} />
    </div>
  );
}

function NextStep({ workbench }: { workbench: Workbench }): ReactNode {
  const isClosed = useStore(workbench.connection.state).kind === "closed";
  const hasSubscription = useStore(workbench.subscriptions.list).some(({ answer }) => !(answer && "refusal" in answer));
  if (isClosed) return hasSubscription ? "Connect to receive messages." : "Connect, then subscribe to a topic filter.";
  return hasSubscription ? "Waiting for messages on your subscriptions." : "Subscribe to a topic filter.";
}

function Figure({ value, unit }: { value: number; unit: string }): ReactNode {
  return (
    <span>
      <span className="font-medium text-ink">{formatNumber(value)}</span> {unit}
    </span>
  );
}
