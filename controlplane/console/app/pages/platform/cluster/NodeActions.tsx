import type { ReactNode } from "react";
import type { MemberState, Tessera } from "tessera-sdk";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Toolbar } from "../../../ui/Page";
import { WriteButton } from "../../../ui/WriteButton";
import type { Machine } from "./machines";

const NEEDS = "tenants:manage";

/** A node that refuses a database without tenants names the command that allows it. */
const REFUSES_EMPTY = "allow-empty";

/** The orders that suit a node's present state. */
export function NodeActions({ machine }: { machine: Machine }): ReactNode {
  const { id, name, node, member } = machine;
  const order = (state: MemberState) => (api: Tessera) => api.putMemberState(id, { state });
  const answers = member?.is_reachable;
  return (
    <Toolbar>
      {answers && member.state === "active" && (
        <ConfirmButton
          label="Let it leave"
          title="Let this node leave the cluster?"
          name={name}
          needs={NEEDS}
          send={order("leaving")}
          done="The node is leaving."
        >
          <p>
            After 10 seconds it closes its ports, and its devices connect to other nodes within a minute. When its data
            has moved, its process ends, and it cannot come back.
          </p>
          <p>You can take this back only in those 10 seconds. It is refused if only two nodes would be left.</p>
        </ConfirmButton>
      )}
      {answers && member.state === "leaving" && (
        <>
          <WriteButton needs={NEEDS} send={order("active")} done="The node stays.">
            Let it stay
          </WriteButton>
          <p className="text-muted">This works only in the first 10 seconds.</p>
        </>
      )}
      {member && !answers && member.state !== "removed" && (
        <ConfirmButton
          label="Remove"
          title="Remove this node for ever?"
          name={name}
          needs={NEEDS}
          send={order("removed")}
          done="The node is removed."
        >
          <p>
            Do this only if its machine or its disk is lost. Other nodes take over its ranges, and it can never come
            back with its data.
          </p>
          <p>Add a new node afterwards, so that the cluster survives the next failure.</p>
        </ConfirmButton>
      )}
      {node?.problem?.includes(REFUSES_EMPTY) && (
        <ConfirmButton
          label="Allow the empty database"
          title="Is the empty database the right one?"
          needs={NEEDS}
          send={(api) => api.allowEmptyConfig()}
          done="The nodes may take the empty database."
        >
          <p>
            All nodes then refuse the devices of every tenant that they serve now. The tenants' data stays on the nodes.
          </p>
          <p>If the control plane only has a wrong address for its database, correct that instead.</p>
        </ConfirmButton>
      )}
    </Toolbar>
  );
}
