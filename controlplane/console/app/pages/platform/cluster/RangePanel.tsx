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
            <Fact name="State">
              <RangeState range={range} />
            </Fact>
            <Fact name="Holds">{titleOfStore(range.store)}</Fact>
            <Fact name="Size">{range.bytes == null ? <None>Not known yet</None> : formatBytes(range.bytes)}</Fact>
            <Fact name="First key">
              {range.first_key ? <Copyable text={range.first_key} wraps /> : <None>The start of the store</None>}
            </Fact>
            <Fact name="Leader">{names(range.leader ? [range.leader] : [])}</Fact>
            <Fact name="Voters">{names(range.voters)}</Fact>
            <Fact name="Copies without a vote">{names(range.learners)}</Fact>
          </Facts>
          <LeaderForm {...{ range, machines, onClose }} />
        </>
      ) : (
        <Notice>No node that answers has a range with this id.</Notice>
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
      submit="Transfer the leadership"
      needs="tenants:manage"
      send={(api) => api.putRangeLeader(range.id, { node: chosen.id })}
      done={`Node ${chosen.name} leads the range.`}
      onDone={onClose}
    >
      <RadioField
        label="New leader"
        hint="Leaders spread by themselves, so this is rarely needed. Writes to the range wait for a moment. The node then leads until it restarts, or its disk gets full or slow."
        pointer="/node"
        choices={candidates.map(({ id, name }) => ({ value: id, label: name }))}
        value={chosen.id}
        onChange={setChoice}
      />
    </Form>
  );
}
