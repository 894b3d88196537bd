import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { TraceRecord } from "tessera-sdk";
import { titleOf, visible } from "../../../format/text";
import { formatDateTime } from "../../../format/time";
import { bytesOf } from "../../../parts/payload/bytes";
import { Payload } from "../../../parts/payload/Payload";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts } from "../../../ui/Facts";
import { Panel } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import { useTenantLink } from "../links";
import { NodeDetails } from "../NodeDetails";
import { lookOfKind } from "./kinds";

export function RecordPanel({ record, onClose }: { record: TraceRecord; onClose: () => void }): ReactNode {
  const linkTo = useTenantLink();
  const { at, kind, packet, packet_id, client_id, topic, qos, retain, reason, detail, node, payload_bytes } = record;
  const { title } = lookOfKind(kind);
  return (
    <Panel title={packet ? `${packet} ${title.toLowerCase()}` : title} onClose={onClose}>
      <Facts>
        <Fact name="Time">{formatDateTime(at)}</Fact>
        {client_id && (
          <Fact name="Client">
            <Link {...linkTo("client", { id: client_id })} className="link">
              <Mono text={client_id} wraps />
            </Link>
          </Fact>
        )}
        {topic && (
          <Fact name="Topic">
            <Copyable text={topic} wraps />
          </Fact>
        )}
        {reason && <Fact name="Reason">{titleOf(reason)}</Fact>}
        {detail && <Fact name="Details">{visible(detail)}</Fact>}
        {typeof qos === "number" && <Fact name="QoS">{qos}</Fact>}
        {typeof retain === "boolean" && <Fact name="Retain flag">{retain ? "Set" : "Not set"}</Fact>}
        {typeof packet_id === "number" && <Fact name="Packet ID">{packet_id}</Fact>}
      </Facts>
      {typeof payload_bytes === "number" && (
        <Section title="Payload">
          <Payload bytes={bytesOf(record)} size={payload_bytes} />
        </Section>
      )}
      {node && <NodeDetails node={node} />}
    </Panel>
  );
}
