import { RadioTower, UserRoundX } from "lucide-react";
import type { ReactNode } from "react";
import type { Receiver, Receivers } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { useFilter } from "../../api/search";
import { formatNumber } from "../../format/numbers";
import { topicFault } from "../../parts/mqtt/topics";
import { Status } from "../../ui/Badge";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card, Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Stat, Stats } from "../../ui/Stat";
import { type Column, Table } from "../../ui/Table";

const REFRESH_MS = 10_000;

export function ReceiversPage(): ReactNode {
  const [topic, setTopic] = useFilter("topic");
  const fault = topicFault(topic);
  return (
    <Page
      title="Subscribers"
      description="Find the clients subscribed to a topic, without publishing a message."
      isLive={!fault}
    >
      <Toolbar>
        <SearchBox label="Topic, without wildcards" value={topic} onChange={setTopic} />
      </Toolbar>
      {topic === "" && (
        <Card>
          <Empty icon={RadioTower} title="Find a topic's subscribers">
            Enter a topic to see its subscribers, including offline clients.
          </Empty>
        </Card>
      )}
      {topic !== "" && (fault ? <Notice tone="warn">{fault}</Notice> : <TopicReceivers topic={topic} />)}
    </Page>
  );
}

function TopicReceivers({ topic }: { topic: string }): ReactNode {
  const { id, slug } = useTenant();
  const read = useRead(
    ["getReceivers", id, topic],
    async (api, signal) => (await api.getReceivers(id, topic, { signal })).data,
    { refreshMs: REFRESH_MS, keepsFormer: true },
  );
  const explain = (
    <ButtonLink link={{ to: "/tenants/$tenant/explain", params: { tenant: slug }, search: { topic } }}>
      Troubleshoot delivery
    </ButtonLink>
  );
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-72" />}>
      {(receivers) => (
        <div aria-busy={read.isPlaceholderData} className="flex flex-col gap-4">
          <Totals receivers={receivers} />
          <Table
            label="Subscribers"
            columns={columnsOf(slug, topic)}
            rows={receivers.data}
            rowKey={({ client_id }) => client_id}
            rowLink={({ client_id }) => ({
              to: "/tenants/$tenant/client",
              params: { tenant: slug },
              search: { id: client_id },
            })}
            empty={
              <Empty icon={UserRoundX} title="No subscribers" action={explain}>
                No subscription matches this topic. Topics are case-sensitive, and leading or trailing slashes matter.
              </Empty>
            }
          />
          {receivers.data.length > 0 && (
            <p className="text-muted text-xs">
              {receivers.clients > receivers.data.length && `Showing the first ${receivers.data.length} clients. `}A
              policy, ban or full queue can still block delivery. Use "Why not delivered?" to check.
            </p>
          )}
        </div>
      )}
    </Loaded>
  );
}

function Totals({ receivers }: { receivers: Receivers }): ReactNode {
  const { clients, online, offline, groups, complete, nodes_missing } = receivers;
  return (
    <>
      {nodes_missing > 0 && (
        <Notice tone="warn">Part of the broker did not respond, so some clients may be missing.</Notice>
      )}
      {!complete && (
        <Notice tone="warn">Too many subscriptions match to count them all. The actual number is higher.</Notice>
      )}
      <Stats>
        <Stat name="Clients" value={formatNumber(clients)} note="Unique clients" />
        <Stat name="Online" value={formatNumber(online)} note="Connected now" />
        <Stat name="Offline" value={formatNumber(offline)} note="QoS 1 and 2 are queued" />
        <Stat name="Shared subscriptions" value={formatNumber(groups)} note="One recipient per group" />
      </Stats>
    </>
  );
}

function columnsOf(tenant: string, topic: string): Column<Receiver>[] {
  return [
    { title: "Client", cell: ({ client_id }) => <Mono text={client_id} /> },
    {
      title: "Status",
      width: "w-28",
      from: "sm",
      cell: ({ online }) => <Status tone={online ? "good" : "neutral"}>{online ? "Online" : "Offline"}</Status>,
    },
    { title: "Subscription", from: "md", wraps: true, cell: (receiver) => <Subscriptions receiver={receiver} /> },
    { title: "QoS", width: "w-16", isNumber: true, from: "sm", cell: ({ qos }) => qos },
    {
      title: "Check",
      width: "w-40",
      isActions: true,
      cell: ({ client_id }) => (
        <ButtonLink isSmall link={{ to: "/tenants/$tenant/explain", params: { tenant }, search: { client_id, topic } }}>
          Why not delivered?
        </ButtonLink>
      ),
    },
  ];
}

function Subscriptions({ receiver }: { receiver: Receiver }): ReactNode {
  return (
    <>
      {receiver.direct && <p>Not shared</p>}
      {receiver.groups.map((group) => (
        <p key={group}>
          <Mono text={group} wraps />
        </p>
      ))}
    </>
  );
}
