import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { Event } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useOpenRow } from "../../api/openRow";
import { searchLink } from "../../api/search";
import { formatDate, formatDateTime, formatTimeOfDay, timeZoneName } from "../../format/time";
import { Status } from "../../ui/Badge";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Section } from "../../ui/Page";
import type { TableProps } from "../../ui/Table";
import { JsonBlock } from "../payload/JsonBlock";
import { sentenceOf } from "./sentences";
import { titleOfType } from "./types";

export const EVENT_TABLE: TableProps<Event> = {
  label: "Events",
  rowKey: (event) => event.id,
  rowLink: (event) => searchLink({ event: event.id }),
  columns: [
    {
      title: `Time (${timeZoneName()})`,
      width: "w-30 @2xl:w-46",
      cell: ({ time }) => (
        <time dateTime={time} title={formatDateTime(time)} className="font-normal">
          <span className="@max-2xl:hidden text-muted">{formatDate(time)} </span>
          {formatTimeOfDay(time)}
        </time>
      ),
    },
    {
      title: "Type",
      width: "w-44",
      from: "md",
      cell: (event) => <Status tone={sentenceOf(event).tone}>{titleOfType(event.type)}</Status>,
    },
    { title: "Description", wraps: true, cell: (event) => <Sentence event={event} /> },
  ],
};

function Sentence({ event }: { event: Event }): ReactNode {
  const { text } = sentenceOf(event);
  if (event.subject === undefined) return text;
  return (
    <>
      <Mono text={event.subject} wraps /> <span className="text-muted">{text}</span>
    </>
  );
}

/** The event that the address names. */
export function EventPanel({ events }: { events: readonly Event[] }): ReactNode {
  const { slug } = useTenant();
  const { isNamed, row: event, close } = useOpenRow("event", events, ({ id }) => id);
  if (!isNamed) return null;
  if (!event) {
    return (
      <Panel title="Event" onClose={close}>
        <Empty icon={SearchX} title="This event is no longer on this page">
          Look for it in the history.
        </Empty>
      </Panel>
    );
  }
  return (
    <Panel title={titleOfType(event.type)} onClose={close}>
      <div className="flex flex-col items-start gap-3">
        <div>
          <p>
            <Sentence event={event} />
          </p>
          <p className="mt-1 text-muted text-xs">{formatDateTime(event.time)}</p>
        </div>
        {event.subject !== undefined && (
          <ButtonLink link={{ to: "/tenants/$tenant/client", params: { tenant: slug }, search: { id: event.subject } }}>
            View client
          </ButtonLink>
        )}
      </div>
      <Section title="As JSON" description="Webhooks and the API use this format.">
        <JsonBlock value={event} what="the event" />
      </Section>
    </Panel>
  );
}
