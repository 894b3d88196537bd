import type { ReactNode } from "react";
import type { Event, EventWebhook } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { JsonBlock } from "../../parts/payload/JsonBlock";
import { Details } from "../../ui/Details";

/** The body that a webhook gets when a device connects, in the webhook's format. */
export function SampleEvent({ webhook: { format, event_log } }: { webhook: EventWebhook }): ReactNode {
  const tenant = useTenant();
  const event: Event = {
    specversion: "1.0",
    id: event_log ? "log-1798761600000042" : "4-2-17",
    source: `/tenants/${tenant.id}`,
    type: "tessera.client.connected.v1",
    time: "2027-01-01T00:00:00Z",
    subject: "sensor-7",
    datacontenttype: "application/json",
    data: {
      client_id: "sensor-7",
      username: "sensor-7",
      address: "192.0.2.7",
      protocol: "MQTT 5",
      session_present: false,
      sequence: event_log ? 1_798_761_600_000_042 : undefined,
    },
  };
  return (
    <Details summary="Sample event">
      <div className="flex flex-col gap-2">
        <p className="text-muted">
          The body of the POST request when a client connects. Other events differ in their type and data. Respond with
          a 2xx status within 15 seconds.
        </p>
        <JsonBlock value={format === "single" ? event : [event]} what="sample event" />
      </div>
    </Details>
  );
}
