import type { ReactNode } from "react";
import { JsonBlock } from "../../../parts/payload/JsonBlock";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";

const EXAMPLE = {
  username: "sensor-7",
  password: "…",
  client_id: "sensor-7",
  address: "192.0.2.7",
  server_name: "acme.mqtt.example.com",
};

export function WebhookProtocol(): ReactNode {
  return (
    <Section
      title="Request format"
      description="Requests are POSTs, signed according to the Standard Webhooks specification."
    >
      <JsonBlock value={EXAMPLE} what="the example" />
      <p className="text-muted">
        Respond with <Mono text='{"allow": true}' /> or <Mono text='{"allow": false}' />. If the request fails, the
        device is refused.
      </p>
    </Section>
  );
}
