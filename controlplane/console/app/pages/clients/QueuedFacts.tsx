import type { ReactNode } from "react";
import type { QueuedMessage } from "tessera-sdk";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts, None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { Time } from "../../ui/Time";

export function QueuedFacts({ message }: { message: QueuedMessage }): ReactNode {
  const { qos, stored_at, expires_at, response_topic, user_properties = [], properties_omitted } = message;
  const correlation = message.correlation_data ?? message.correlation_data_base64;
  return (
    <Facts>
      <Fact name="Queued">
        <Time at={stored_at} />
      </Fact>
      <Fact name="Expires">
        <Time at={expires_at} />
      </Fact>
      <Fact name="QoS">{qos}</Fact>
      {response_topic && (
        <Fact name="Response topic">
          <Copyable text={response_topic} wraps />
        </Fact>
      )}
      {correlation && (
        <Fact name={message.correlation_data ? "Correlation data" : "Correlation data (Base64)"}>
          <Copyable text={correlation} wraps />
        </Fact>
      )}
      {user_properties.length > 0 && (
        <Fact name="User properties">
          {user_properties.map(({ name, value }, index) => (
            <p key={index}>
              <Mono text={name} wraps />: <Mono text={value} wraps />
            </p>
          ))}
        </Fact>
      )}
      {properties_omitted && (
        <Fact name="Properties">
          <None>They are too large to be shown.</None>
        </Fact>
      )}
    </Facts>
  );
}
