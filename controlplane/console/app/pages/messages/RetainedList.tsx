import { PinOff } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useFilter, useSearchParam } from "../../api/search";
import { filterFault, topicFault } from "../../parts/mqtt/topics";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { RETAINED_COLUMNS } from "./columns";
import { NoRetainedMessages } from "./NoRetainedMessages";
import { RetainedDetails } from "./RetainedDetails";
import { useRetainedMessage } from "./retained";

export function RetainedList(): ReactNode {
  const { id } = useTenant();
  const [filter, setFilter] = useFilter("filter");
  const [topic, setTopic] = useSearchParam("message");
  const fault = filterFault(filter || "#");
  const list = useList(
    ["listRetainedMessages", id, filter],
    (api, page) => api.listRetainedMessages(id, { ...page, filter: filter || undefined }),
    { enabled: !fault },
  );
  return (
    <>
      <Toolbar>
        <SearchBox label="Topic filter, such as devices/+/state" value={filter} onChange={setFilter} />
        <p className="text-muted text-xs">
          + matches one level, # matches all remaining levels. Neither matches a first level that starts with $.
        </p>
      </Toolbar>
      {fault ? (
        <Notice tone="warn">{fault}</Notice>
      ) : (
        <ListTable
          label="Retained messages"
          list={list}
          columns={RETAINED_COLUMNS}
          rowKey={(message) => message.topic}
          rowLink={(message) => searchLink({ message: message.topic })}
          isFiltered={filter !== ""}
          empty={<NoRetainedMessages />}
        />
      )}
      {topic !== undefined && !topicFault(topic) && <RetainedPanel topic={topic} onClose={() => setTopic(undefined)} />}
    </>
  );
}

function RetainedPanel({ topic, onClose }: { topic: string; onClose: () => void }): ReactNode {
  const read = useRetainedMessage(useTenant().id, topic);
  return (
    <Panel kind="Retained message" title={topic} onClose={onClose}>
      <Loaded read={read}>
        {(stored) =>
          stored ? (
            <RetainedDetails stored={stored} onRemoved={onClose} />
          ) : (
            <Empty icon={PinOff} title="This topic has no retained message">
              It was removed, or has expired.
            </Empty>
          )
        }
      </Loaded>
    </Panel>
  );
}
