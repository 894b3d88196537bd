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
          label="Drain node"
          title="Drain and remove this node?"
          name={name}
          needs={NEEDS}
          send={order("leaving")}
          done="Draining node."
        >
          <p>
            After 10 seconds it closes its ports, and its devices connect to other nodes within a minute. Once its data
            has moved, the node shuts down and cannot rejoin.
          </p>
          <p>You can cancel only within those 10 seconds. Draining is refused if only two nodes would remain.</p>
        </ConfirmButton>
      )}
      {answers && member.state === "leaving" && (
        <>
          <WriteButton needs={NEEDS} send={order("active")} done="Drain cancelled.">
            Cancel drain
          </WriteButton>
          <p className="text-muted">Only possible in the first 10 seconds.</p>
        </>
      )}
      {member && !answers && member.state !== "removed" && (
        <ConfirmButton
          label="Remove"
          title="Permanently remove this node?"
          name={name}
          needs={NEEDS}
          send={order("removed")}
          done="Node removed."
        >
          <p>
            Do this only if its machine or its disk is lost. Other nodes take over its ranges, and it cannot rejoin with
            its data.
          </p>
          <p>Add a new node afterwards, so that the cluster survives the next failure.</p>
        </ConfirmButton>
      )}
      {node?.problem?.includes(REFUSES_EMPTY) && (
        <ConfirmButton
          label="Allow empty database"
          title="Use the empty database?"
          needs={NEEDS}
          send={(api) => api.allowEmptyConfig()}
          done="Empty database allowed."
        >
          <p>Devices of all current tenants will be unable to connect. The tenants' data stays on the nodes.</p>
          <p>If the control plane points to the wrong database, fix its database URL instead.</p>
        </ConfirmButton>
      )}
    </Toolbar>
  );
}
