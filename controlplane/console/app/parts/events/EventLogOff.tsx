import { History } from "lucide-react";
import type { ReactNode } from "react";
import type { Tenant } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import type { ButtonLook } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Card } from "../../ui/Page";
import { WriteButton } from "../../ui/WriteButton";

export function hasEventLog(tenant: Tenant): boolean {
  return tenant.settings?.event_log === "on";
}

/** Stands in the place of what needs the event log. */
export function EventLogOff(): ReactNode {
  return (
    <Card>
      <Empty icon={History} title="The event log is off" action={<TurnOnEventLog variant="primary" />}>
        Record when and why clients connect and disconnect. The log covers new connections and keeps up to 30 days.
      </Empty>
    </Card>
  );
}

export function TurnOnEventLog(look: ButtonLook): ReactNode {
  const tenant = useTenant();
  return (
    <WriteButton
      {...look}
      needs="tenants:write"
      send={(api) => api.patchTenant(tenant.id, { settings: { event_log: "on" } }, APPLIED)}
      done="Event log turned on."
    >
      Turn on event log
    </WriteButton>
  );
}
