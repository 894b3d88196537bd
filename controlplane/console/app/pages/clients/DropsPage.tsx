import type { ReactNode } from "react";
import { useFilter } from "../../api/search";
import { useRecentDrops } from "../../parts/drops/reads";
import { Loaded } from "../../ui/Loaded";
import { NodesMissing } from "../../ui/NodesMissing";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { DropTable } from "./DropTable";

export function DropsPage(): ReactNode {
  const [clientId, setClientId] = useFilter("client_id");
  const read = useRecentDrops(clientId);
  return (
    <Page
      title="Dropped messages"
      description="Recent publishes that were denied, and messages that did not reach a subscriber. This is a sample of about one a second for each cause."
      isLive
    >
      <Toolbar>
        <SearchBox label="Client ID is" value={clientId} onChange={setClientId} />
      </Toolbar>
      <NodesMissing count={read.data?.nodes_missing} consequence="messages may be missing here" />
      <Loaded read={read}>
        {({ drops }) => <DropTable drops={drops.filter(({ client_id }) => !clientId || client_id === clientId)} />}
      </Loaded>
    </Page>
  );
}
