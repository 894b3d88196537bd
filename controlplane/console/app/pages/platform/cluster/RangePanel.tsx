import { type ReactNode, useState } from "react";
import type { Cluster, ClusterRange } from "tessera-sdk";
import { formatBytes } from "../../../format/numbers";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts, None } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { RadioField } from "../../../ui/fields";
import { Panel } from "../../../ui/Modal";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { answerOf, type Machine, nameOfNode } from "./machines";
import { RangeState } from "./Ranges";
import { titleOfStore } from "./stores";

interface Props {
  machines: readonly Machine[];
  onClose: () => void;
}

export function RangePanel({ id, cluster, machines, onClose }: Props & { id: string; cluster: Cluster }): ReactNode {
  const range = cluster.ranges.find((one) => one.id === id);
  const names = (nodes: readonly string[]): ReactNode =>
    nodes.length === 0 ? (
      <None />
    ) : (
      nodes.map((node) => (
        <p key={node}>
          <Mono text={nameOfNode(node, machines)} wraps />
        </p>
      ))
    );
  return (
    <Panel kind="Range" title={id} onClose={onClose}>
      {range ? (
        <>
          <Facts>
            <Fact name="Status">
              <RangeState range={range} />
            </Fact>
            <Fact name="Contents">{titleOfStore(range.store)}</Fact>
            <Fact name="Size">{range.bytes == null ? <None>Calculating</None> : formatBytes(range.bytes)}</Fact>
            <Fact name="First key">
              {range.first_key ? <Copyable text={range.first_key} wraps /> : <None>Start of store</None>}
            </Fact>
            <Fact name="Leader">{names(range.leader ? [range.leader] : [])}</Fact>
            <Fact name="Voters">{names(range.voters)}</Fact>
            <Fact name="Non-voting replicas">{names(range.learners)}</Fact>
          </Facts>
          <LeaderForm {...{ range, machines, onClose }} />
        </>
      ) : (
        <Notice>Range not found on any reachable node.</Notice>
      )}
    </Panel>
  );
}

function LeaderForm({ range, machines, onClose }: Props & { range: ClusterRange }): ReactNode {
  const [choice, setChoice] = useState("");
  const candidates = machines.filter(
    (one) => answerOf(one) && range.voters.includes(one.id) && one.id !== range.leader,
  );
  const chosen = candidates.find(({ id }) => id === choice) ?? candidates[0];
  if (!range.leader || !chosen) return null;
  return (
    <Form
      submit="Transfer leadership"
      needs="tenants:manage"
      send={(api) => api.putRangeLeader(range.id, { node: chosen.id })}
      done={`Leadership transferred to ${chosen.name}.`}
      onDone={onClose}
    >
      <RadioField
        label="New leader"
        hint="Leaders are balanced automatically, so this is rarely needed. Writes to the range pause briefly. The node then leads until it restarts, or its disk gets full or slow."
        pointer="/node"
        choices={candidates.map(({ id, name }) => ({ value: id, label: name }))}
        value={chosen.id}
        onChange={setChoice}
      />
    </Form>
  );
}
