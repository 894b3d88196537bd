import { Cpu } from "lucide-react";
import type { ReactNode } from "react";
import type { Client } from "tessera-sdk";
import { describeFailure } from "../../api/failure";
import type { Read } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { DropNotices } from "../../parts/drops/DropNotices";
import { type DatedActivity, useClientActivity } from "../../parts/drops/reads";
import { EventLog } from "../../parts/events/EventLog";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { NodesMissing } from "../../ui/NodesMissing";
import { Notice } from "../../ui/Notice";
import { Page } from "../../ui/Page";
import { type Tab, Tabs } from "../../ui/Tabs";
import { ClientActions } from "./ClientActions";
import { ClientFacts } from "./ClientFacts";
import { ClientStats } from "./ClientStats";
import { DropCounts } from "./DropCounts";
import { Explain } from "./explain/Explain";
import { useTenantLink } from "./links";
import { NeedsScope } from "./NeedsScope";
import { Queue } from "./Queue";
import { REFRESH_MS, useClient } from "./reads";
import { Subscriptions } from "./Subscriptions";
import { Trace } from "./trace/Trace";

const DROPS_SHOWN_MS = 3_600_000;

export function ClientPage(): ReactNode {
  const [clientId] = useSearchParam("id");
  return clientId ? <OneClient key={clientId} clientId={clientId} /> : <NoClientNamed />;
}

function NoClientNamed(): ReactNode {
  const linkTo = useTenantLink();
  const action = <ButtonLink link={linkTo("clients")}>All clients</ButtonLink>;
  return (
    <Page title="Client">
      <Empty icon={Cpu} title="No client selected" action={action}>
        Select a client from the list.
      </Empty>
    </Page>
  );
}

function OneClient({ clientId }: { clientId: string }): ReactNode {
  const linkTo = useTenantLink();
  const read = useClient(clientId, { refreshMs: REFRESH_MS });
  const activity = useClientActivity(clientId, REFRESH_MS);
  const current = activity.isError ? undefined : activity.data;
  return (
    <Page
      title={clientId}
      isMono
      isLive
      parent={{ title: "Clients", link: linkTo("clients") }}
      actions={<ClientActions clientId={clientId} client={read.data} />}
    >
      <Loaded read={read} skeleton={<Skeleton className="h-40" />}>
        {(client) => (
          <>
            {activity.isLoading && <Skeleton className="h-29" />}
            {activity.isError && !read.isError && (
              <Notice title="Message counts are unavailable">{describeFailure(activity.error).detail}</Notice>
            )}
            {current && <Activity clientId={clientId} activity={current} />}
            <ClientFacts clientId={clientId} client={client} activity={current} />
            <Tabs label="Client details" tabs={tabsOf(clientId, client, activity)} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Activity({ clientId, activity }: { clientId: string; activity: DatedActivity }): ReactNode {
  const drops = activity.drops.filter(({ last_at }) => activity.at - Date.parse(last_at) < DROPS_SHOWN_MS);
  return (
    <>
      <NodesMissing count={activity.nodes_missing} consequence="this page may be incomplete" />
      <DropNotices {...{ drops, clientId }} />
      <ClientStats activity={activity} />
    </>
  );
}

function tabsOf(clientId: string, client: Client | null, activity: Read<DatedActivity>): Tab[] {
  const needing = (scope: string, content: ReactNode): ReactNode => <NeedsScope scope={scope}>{content}</NeedsScope>;
  return [
    { id: "subscriptions", title: "Subscriptions", content: <Subscriptions client={client} /> },
    { id: "queue", title: "Queue", content: needing("messages:read", <Queue client={client} />) },
    { id: "drops", title: "Denials and drops", content: <DropCounts label="Denials and drops" read={activity} /> },
    { id: "events", title: "Events", content: needing("events:read", <EventLog clientId={clientId} />) },
    { id: "trace", title: "Trace", content: needing("messages:read", <Trace subject={{ clientId }} />) },
    { id: "explain", title: "Why not delivered?", content: <Explain clientId={clientId} /> },
  ];
}
