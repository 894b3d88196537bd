import type { ReactNode } from "react";
import { Page } from "../../ui/Page";
import { Tabs } from "../../ui/Tabs";
import { CurrentClients } from "./CurrentClients";
import { LastSeen } from "./LastSeen";

export function ClientsPage(): ReactNode {
  return (
    <Page
      title="Clients"
      description="The devices that are connected or have a stored session, and when the others were last seen."
      isLive
    >
      <Tabs
        label="Lists of clients"
        tabs={[
          { id: "current", title: "Connected or stored", content: <CurrentClients /> },
          { id: "last-seen", title: "Last seen", content: <LastSeen /> },
        ]}
      />
    </Page>
  );
}
