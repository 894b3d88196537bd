import type { ReactNode } from "react";
import { useFilter } from "../../api/search";
import { useClientActivity, useDrops } from "../../parts/drops/reads";
import { NodesMissing } from "../../ui/NodesMissing";
import { Page, Section } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { DropCounts } from "./DropCounts";

export function DropsPage(): ReactNode {
  const [clientId, setClientId] = useFilter("client_id");
  const totals = useDrops("reason");
  return (
    <Page
      title="Dropped messages"
      description="Denied publishes and subscriptions, and messages that did not reach a subscriber. Counts reset when the broker restarts."
      isLive
    >
      <NodesMissing count={totals.data?.nodes_missing} consequence="counts may be too low" />
      <Section title="By reason">
        <DropCounts label="Drops by reason" read={totals} />
      </Section>
      <Section
        title="By client"
        actions={<SearchBox label="Exact client ID" value={clientId} onChange={setClientId} />}
      >
        {clientId === "" ? <AllClients /> : <OneClient clientId={clientId} />}
      </Section>
    </Page>
  );
}

function AllClients(): ReactNode {
  const read = useDrops("client");
  return (
    <>
      <DropCounts label="Drops by client" read={read} namesClients />
      {read.data?.truncated && (
        <p className="text-muted text-xs">Showing the most recent. Enter a client ID to see its complete counts.</p>
      )}
    </>
  );
}

function OneClient({ clientId }: { clientId: string }): ReactNode {
  return <DropCounts label="Drops by client" read={useClientActivity(clientId)} namesClients />;
}
