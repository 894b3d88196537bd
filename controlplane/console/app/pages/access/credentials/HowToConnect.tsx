import type { ReactNode } from "react";
import type { CredentialWithSecret } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { useRead } from "../../../api/read";
import { CodeBlock } from "../../../ui/CodeBlock";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts, None } from "../../../ui/Facts";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { Section } from "../../../ui/Page";
import { publishCommand } from "./command";

/** What a device needs to connect with a credential that was just created. */
export function HowToConnect({ credential }: { credential: CredentialWithSecret }): ReactNode {
  const { id } = useTenant();
  const read = useRead(["getEndpoints", id], (api, signal) => api.getEndpoints(id, { signal }));
  const hasCertificate = (credential.certificates ?? []).length > 0;
  const password = credential.secret ? "The secret above" : hasCertificate ? undefined : "The password you set";
  return (
    <Section title="How to connect" description="Use these settings in any MQTT client.">
      <Loaded read={read} skeleton={<Skeleton className="h-64" />}>
        {({ data: { data: all } }) => {
          // A device can show a certificate only in TLS, and `mqtts` is where nodes ask for one.
          const endpoints = all.filter(({ scheme }) => !hasCertificate || scheme === "mqtts");
          const command = publishCommand(credential, endpoints);
          return (
            <>
              <Facts>
                <Fact name="Broker URL">
                  {endpoints.length === 0 && <None>No suitable endpoint is configured. Contact support.</None>}
                  {endpoints.map(({ url }) => (
                    <div key={url} className="py-0.5 first:pt-0 last:pb-0">
                      <Copyable text={url} wraps />
                    </div>
                  ))}
                </Fact>
                <Fact name="Username">
                  <Copyable text={credential.mqtt_username} wraps />
                </Fact>
                <Fact name="Password">{password}</Fact>
              </Facts>
              {command && <CodeBlock text={command} what="the command" syntax="shell" wraps />}
            </>
          );
        }}
      </Loaded>
    </Section>
  );
}
