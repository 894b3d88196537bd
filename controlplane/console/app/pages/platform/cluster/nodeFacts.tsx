import type { ReactNode } from "react";
import type { ClusterMember } from "tessera-sdk";
import { formatNumber } from "../../../format/numbers";
import { titleOf } from "../../../format/text";
import { Badge, Status } from "../../../ui/Badge";
import { None } from "../../../ui/Facts";
import { answerOf, isLate, type Machine, stateOf } from "./machines";

export function NodeState({ machine }: { machine: Machine }): ReactNode {
  const { tone, title } = stateOf(machine);
  return <Status tone={tone}>{title}</Status>;
}

/** A figure that only a member which answers can tell. */
export function Answered({
  machine,
  show,
}: {
  machine: Machine;
  show: (member: ClusterMember) => ReactNode;
}): ReactNode {
  const member = answerOf(machine);
  return member ? show(member) : <None>–</None>;
}

export function Disk({ state }: { state: string }): ReactNode {
  return state === "ok" ? "OK" : <Badge tone={state === "full" ? "bad" : "warn"}>{titleOf(state)}</Badge>;
}

/** The revision of the configuration that a node has applied, beside the one that it should have. */
export function AppliedRevision({
  machine: { node },
  revision,
}: {
  machine: Machine;
  revision: number | undefined;
}): ReactNode {
  const applied = node?.applied_revision;
  if (!node || applied == null) return <None>–</None>;
  if (revision === undefined || !isLate(node, revision)) return formatNumber(applied);
  return <Badge tone="warn">{`${formatNumber(applied)} of ${formatNumber(revision)}`}</Badge>;
}
