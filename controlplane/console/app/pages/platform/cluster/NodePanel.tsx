import type { ReactNode } from "react";
import type { ClusterMember } from "tessera-sdk";
import { formatBytes, formatCount, formatNumber } from "../../../format/numbers";
import { visible } from "../../../format/text";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts, None } from "../../../ui/Facts";
import { Skeleton } from "../../../ui/Loaded";
import { Panel } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { Time } from "../../../ui/Time";
import { FindingList } from "../attention/FindingList";
import { findingsOfNode } from "../attention/ofNode";
import { NodeActions } from "./NodeActions";
import type { NodesProps } from "./NodeTable";
import { AppliedRevision, Disk, NodeState } from "./nodeFacts";
import { RESOURCES, ResourceMeter } from "./resources";
import { titleOfStore } from "./stores";

export function NodePanel(props: NodesProps & { id: string; onClose: () => void }): ReactNode {
  const { id, machines, revision, isReading, onClose } = props;
  const machine = machines.find((one) => one.id === id);
  return (
    <Panel kind="Node" title={machine?.name ?? id} onClose={onClose}>
      {machine ? (
        <>
          <FindingList findings={findingsOfNode(machine, revision)} hasLinks={false} />
          <Facts>
            <Fact name="Status">
              <NodeState machine={machine} />
            </Fact>
            {RESOURCES.map((resource) => (
              <Fact key={resource.key} name={resource.title}>
                <ResourceMeter {...{ machine, resource }} />
              </Fact>
            ))}
            <Fact name="Node ID">
              <Copyable text={id} />
            </Fact>
            {machine.member?.is_reachable && <MemberFacts member={machine.member} />}
            {machine.node && (
              <>
                <Fact name="Last seen">
                  <Time at={machine.node.last_seen_at} />
                </Fact>
                <Fact name="Configuration revision">
                  <AppliedRevision {...{ machine, revision }} />
                </Fact>
                <Fact name="Server keys">
                  <Fingerprints of={machine.node.server_key_fingerprints} />
                </Fact>
                <Fact name="Push keys">
                  <Fingerprints of={machine.node.push_key_fingerprints} />
                </Fact>
              </>
            )}
          </Facts>
          <NodeActions machine={machine} />
        </>
      ) : isReading ? (
        <Skeleton />
      ) : (
        <Notice>Node not found.</Notice>
      )}
    </Panel>
  );
}

function MemberFacts({ member }: { member: ClusterMember }): ReactNode {
  return (
    <>
      <Fact name="Version">
        {visible(member.version)}, supports cluster level {member.level_max}
      </Fact>
      <Fact name="Roles">
        {member.roles.map(titleOfStore).join(", ")}
        {member.is_ephemeral && " (ephemeral)"}
      </Fact>
      {member.zone ? <Fact name="Zone">{visible(member.zone)}</Fact> : null}
      {member.dedicated_to ? (
        <Fact name="Dedicated to">
          <Copyable text={member.dedicated_to} />
        </Fact>
      ) : null}
      <Fact name="Connections">{formatNumber(member.connections)}</Fact>
      <Fact name="Data">
        {formatBytes(member.bytes)} in {formatCount(member.replicas, "replica")}
      </Fact>
      <Fact name="Disk health">
        <Disk state={member.disk} />
      </Fact>
      <Fact name="Replication lag">{formatCount(member.entries_behind, "log entry", "log entries")}</Fact>
    </>
  );
}

function Fingerprints({ of = [] }: { of: readonly string[] | undefined }): ReactNode {
  return of.length > 0 ? <Mono text={of.join(", ")} wraps /> : <None>Not reported</None>;
}
