import type { ReactNode } from "react";
import { visible } from "../../format/text";
import { Copyable } from "../../ui/Copy";
import { Fact } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { bytesDraftOf } from "./draft";
import type { Properties } from "./message";

/** The `Fact`s of the properties that a message has. Its content type stands at its payload. */
export function PropertyFacts({ properties }: { properties: Properties }): ReactNode {
  const { responseTopic, correlationData, isUtf8, userProperties = [] } = properties;
  const correlation = correlationData && bytesDraftOf(correlationData);
  return (
    <>
      {responseTopic !== undefined && (
        <Fact name="Response topic">
          <Copyable text={responseTopic} wraps />
        </Fact>
      )}
      {correlation && (
        <Fact name={correlation.format === "hex" ? "Correlation data (hex)" : "Correlation data"}>
          <Mono text={correlation.text} wraps />
        </Fact>
      )}
      {isUtf8 && <Fact name="Payload format">Marked as UTF-8</Fact>}
      {userProperties.length > 0 && (
        <Fact name="User properties">
          <span className="mono whitespace-pre-wrap">
            {userProperties.map(({ name, value }) => `${visible(name)}: ${visible(value)}`).join("\n")}
          </span>
        </Fact>
      )}
    </>
  );
}
