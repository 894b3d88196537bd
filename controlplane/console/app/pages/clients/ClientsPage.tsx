import type { ReactNode } from "react";
import { Page } from "../../ui/Page";
import { Tabs } from "../../ui/Tabs";
import { CurrentClients } from "./CurrentClients";
import { LastSeen } from "./LastSeen";

export function ClientsPage(): ReactNode {
  return (
    <Page title="Clients" description="Connected devices, and offline devices with a persistent session." isLive>
      <Tabs
        label="Client lists"
        tabs={[
          { id: "current", title: "Sessions", content: <CurrentClients /> },
          { id: "last-seen", title: "Last seen", content: <LastSeen /> },
        ]}
      />
    </Page>
  );
}
