import type { ReactNode } from "react";
import { CodeBlock } from "../../../ui/CodeBlock";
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
    <Section title="What your service gets" description="Each request is a POST, signed as Standard Webhooks says.">
      <CodeBlock text={JSON.stringify(EXAMPLE, null, 2)} what="the example" />
      <p className="text-muted">
        It responds with <Mono text='{"allow": true}' /> or <Mono text='{"allow": false}' />. If it fails, the device is
        refused.
      </p>
    </Section>
  );
}
