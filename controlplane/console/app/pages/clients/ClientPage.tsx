import { Cpu } from "lucide-react";
import type { ReactNode } from "react";
import type { Client } from "tessera-sdk";
import { useSearchParam } from "../../api/search";
import { DropNotices } from "../../parts/drops/DropNotices";
import { useRecentDrops } from "../../parts/drops/reads";
import { EventLog } from "../../parts/events/EventLog";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import { type Tab, Tabs } from "../../ui/Tabs";
import { ClientActions } from "./ClientActions";
import { ClientFacts } from "./ClientFacts";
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
      <Empty icon={Cpu} title="This address names no client" action={action}>
        Choose one from the list.
      </Empty>
    </Page>
  );
}

function OneClient({ clientId }: { clientId: string }): ReactNode {
  const linkTo = useTenantLink();
  const read = useClient(clientId, { refreshMs: REFRESH_MS });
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
            <ClientDrops clientId={clientId} />
            <ClientFacts clientId={clientId} client={client} />
            <Tabs label="Views of the client" tabs={tabsOf(clientId, client)} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function ClientDrops({ clientId }: { clientId: string }): ReactNode {
  const { data } = useRecentDrops(clientId);
  const drops = data?.drops.filter(
    ({ client_id, at }) => client_id === clientId && Date.parse(data.as_of) - Date.parse(at) < DROPS_SHOWN_MS,
  );
  return <DropNotices {...{ drops, clientId }} />;
}

function tabsOf(clientId: string, client: Client | null): Tab[] {
  const needing = (scope: string, content: ReactNode): ReactNode => <NeedsScope scope={scope}>{content}</NeedsScope>;
  return [
    { id: "subscriptions", title: "Subscriptions", content: <Subscriptions client={client} /> },
    { id: "queue", title: "Queue", content: needing("messages:read", <Queue client={client} />) },
    { id: "events", title: "Events", content: needing("events:read", <EventLog clientId={clientId} />) },
    { id: "trace", title: "Trace", content: needing("messages:read", <Trace subject={{ clientId }} />) },
    { id: "explain", title: "Why not delivered?", content: <Explain clientId={clientId} /> },
  ];
}
