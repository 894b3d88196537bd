import { List, PinOff, Plus, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { filterFault, hasWildcard } from "../../parts/mqtt/topics";
import { ButtonLink } from "../../ui/Button";
import { CopyButton } from "../../ui/Copy";
import { Empty } from "../../ui/Empty";
import { ReadTable } from "../../ui/ListTable";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { RETAINED_COLUMNS } from "./columns";
import { useLevels } from "./levels";
import { NoRetainedMessages } from "./NoRetainedMessages";
import { RetainedDetails } from "./RetainedDetails";
import { useRetainedMessage } from "./retained";
import { TopicTree } from "./TopicTree";

const PREVIEW_ROWS = 10;

/** The tree, and beside it what the chosen topic has. */
export function TopicBrowser(): ReactNode {
  const read = useLevels(useTenant().id, "");
  const [topic, setTopic] = useSearchParam("topic");
  const change = useChangeSearch();
  const name = topic === undefined || hasWildcard(topic) ? undefined : topic;
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-96" />}>
      {(first) =>
        first.data.length === 0 && !first.next_cursor ? (
          <Card>
            <NoRetainedMessages />
          </Card>
        ) : (
          <div className="grid grid-cols-1 items-start gap-6 md:grid-cols-[20rem_minmax(0,1fr)]">
            <div className="flex flex-col gap-3">
              <div className="flex *:max-w-none">
                <SearchBox
                  label="Go to topic"
                  value={topic ?? ""}
                  onChange={(typed) => change({ topic: typed || undefined }, { replace: true })}
                />
              </div>
              <TopicTree selected={name} onSelect={setTopic} />
            </div>
            <section aria-label="Selected topic" className="flex min-w-0 flex-col gap-3">
              {name === undefined ? <Matching filter={topic ?? "#"} /> : <Topic topic={name} />}
            </section>
          </div>
        )
      }
    </Loaded>
  );
}

function Topic({ topic }: { topic: string }): ReactNode {
  const read = useRetainedMessage(useTenant().id, topic);
  if (read.data === null) return <Matching filter={`${topic}/#`} topic={topic} />;
  return (
    <>
      <Heading text={topic} what="the topic" />
      <Loaded read={read} skeleton={<Skeleton className="h-64" />}>
        {(stored) =>
          stored && (
            <Card className="flex flex-col gap-5">
              <RetainedDetails stored={stored} />
            </Card>
          )
        }
      </Loaded>
    </>
  );
}

function Heading({ text, what }: { text: string; what: string }): ReactNode {
  return (
    <div className="flex min-h-8 items-center gap-1">
      <h2 className="min-w-0 text-lg">
        <Mono text={text} wraps />
      </h2>
      <CopyButton text={text} what={what} />
    </div>
  );
}

/** The first messages that match a filter. `topic` is the chosen one, if the filter stands for all below it. */
function Matching({ filter, topic = "" }: { filter: string; topic?: string }): ReactNode {
  const { id } = useTenant();
  const fault = filterFault(filter);
  const read = useRead(
    ["listRetainedMessages", id, filter, "preview"],
    (api, signal) => api.listRetainedMessages(id, { filter, limit: PREVIEW_ROWS, signal }).page(),
    { enabled: !fault },
  );
  if (fault) return <Notice tone="warn">{fault}</Notice>;
  const hasMore = Boolean(read.data?.next_cursor);
  const hasAny = hasMore || Boolean(read.data?.data.length);
  return (
    <>
      {filter === "#" ? (
        <h2 className="flex h-8 items-center font-semibold text-lg">All topics</h2>
      ) : (
        <Heading text={filter} what="the filter" />
      )}
      <ReadTable
        label="First retained messages"
        read={read}
        rows={(page) => page.data}
        columns={RETAINED_COLUMNS}
        rowKey={(message) => message.topic}
        rowLink={(message) => searchLink({ topic: message.topic })}
        empty={
          <Empty icon={PinOff} title={hasMore ? "Partial results" : "No retained messages here"}>
            {hasMore ? "Open the list to continue searching." : "Select a topic in the tree, or create a message."}
          </Empty>
        }
      />
      <Toolbar>
        {hasMore && (
          <ButtonLink icon={List} link={searchLink({ tab: "list", filter })}>
            List all
          </ButtonLink>
        )}
        {topic !== "" && (
          <ButtonLink icon={Plus} needs="messages:write" link={searchLink({ new: hasAny ? `${topic}/` : topic })}>
            Add message here
          </ButtonLink>
        )}
        {hasAny && filter !== "#" && (
          <ButtonLink icon={Trash2} needs="messages:write" link={searchLink({ purge: filter })}>
            Purge matching
          </ButtonLink>
        )}
      </Toolbar>
    </>
  );
}
