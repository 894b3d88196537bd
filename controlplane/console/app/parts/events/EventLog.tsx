import { Activity } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { describeFailure } from "../../api/failure";
import { useList } from "../../api/list";
import { useFilter } from "../../api/search";
import type { StreamState } from "../../api/stream";
import { Status } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Select } from "../../ui/fields";
import { ListTable } from "../../ui/ListTable";
import { Failed, Skeleton } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Segments } from "../../ui/Segments";
import { Table } from "../../ui/Table";
import { EventLogOff, hasEventLog } from "./EventLogOff";
import { EVENT_TABLE, EventPanel } from "./EventRows";
import { ALL_TYPES, isLoggedType, titleOfType } from "./types";
import { type EventFilter, useLiveEvents } from "./useLiveEvents";

const VIEWS = [
  { value: "", label: "Live" },
  { value: "history", label: "History" },
];

const TYPES = [
  { value: "", label: "All types" },
  ...ALL_TYPES.filter(isLoggedType).map((type) => ({ value: type, label: titleOfType(type) })),
];

/** The events of the tenant, or of one client: live, or page by page. */
export function EventLog({ clientId }: { clientId?: string }): ReactNode {
  const tenant = useTenant();
  const [view, setView] = useFilter("view");
  const [type, setType] = useFilter("type");
  const [searched, setSearched] = useFilter("client_id");
  if (!hasEventLog(tenant)) return <EventLogOff />;
  const filter = { type: isLoggedType(type) ? type : undefined, clientId: clientId ?? (searched || undefined) };
  const Events = view === "history" ? EventHistory : LiveEvents;
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        {clientId === undefined && <SearchBox label="Filter by client ID" value={searched} onChange={setSearched} />}
        <Select aria-label="Event type" choices={TYPES} value={type} onChange={setType} />
        <div className="sm:ml-auto">
          <Segments label="View" choices={VIEWS} value={view} onChange={setView} />
        </div>
      </Toolbar>
      <Events key={JSON.stringify(filter)} filter={filter} />
    </div>
  );
}

function LiveEvents({ filter }: { filter: EventFilter }): ReactNode {
  const { events, stream, retry } = useLiveEvents(filter);
  if (events === undefined && stream.kind === "failed") {
    return <Table {...EVENT_TABLE} rows={[]} empty={<Failed error={stream.error} onRetry={retry} />} />;
  }
  const empty = events ? <NoEvents filter={filter} /> : <Skeleton className="m-4 h-40" />;
  return (
    <>
      <StreamLine stream={stream} onRetry={retry} />
      <Table {...EVENT_TABLE} rows={events ?? []} empty={empty} />
      {events && <EventPanel events={events} />}
    </>
  );
}

function StreamLine({ stream, onRetry }: { stream: StreamState; onRetry: () => void }): ReactNode {
  if (stream.kind === "failed" || stream.kind === "ended") {
    const retry = (
      <Button isSmall onClick={onRetry}>
        Try again
      </Button>
    );
    return (
      <Notice tone="warn" title="Live updates stopped" action={retry}>
        {stream.kind === "failed" && describeFailure(stream.error).detail}
      </Notice>
    );
  }
  const words = { open: "Listening for events", opening: "Connecting", off: "Paused" };
  return (
    <p role="status" className="flex flex-wrap justify-between gap-x-4 text-xs">
      <Status tone={stream.kind === "open" ? "good" : "neutral"}>{words[stream.kind]}</Status>
      <span className="text-muted">Older events are in the history.</span>
    </p>
  );
}

function EventHistory({ filter }: { filter: EventFilter }): ReactNode {
  const tenant = useTenant();
  const list = useList(["listEvents", tenant.id, filter], (api, options) =>
    api.listEvents(tenant.id, { ...options, ...filter, order: "newest" }),
  );
  return (
    <>
      <ListTable {...EVENT_TABLE} list={list} empty={<NoEvents filter={filter} />} />
      {list.read.data && <EventPanel events={list.read.data.data} />}
    </>
  );
}

function NoEvents({ filter }: { filter: EventFilter }): ReactNode {
  if (filter.type === undefined && filter.clientId === undefined) {
    return (
      <Empty icon={Activity} title="No events yet">
        Events appear here when a device connects.
      </Empty>
    );
  }
  return (
    <Empty icon={Activity} title="No matching events">
      Events are recorded once the log is turned on, and kept for up to 30 days.
    </Empty>
  );
}
