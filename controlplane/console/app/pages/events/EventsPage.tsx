import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { EventLog } from "../../parts/events/EventLog";
import { hasEventLog } from "../../parts/events/EventLogOff";
import { Page } from "../../ui/Page";

export function EventsPage(): ReactNode {
  const tenant = useTenant();
  return (
    <Page
      title="Live events"
      description="Connection, session and limit events as they happen."
      isLive={hasEventLog(tenant)}
    >
      <EventLog />
    </Page>
  );
}
