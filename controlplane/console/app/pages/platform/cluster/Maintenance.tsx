import type { ReactNode } from "react";
import type { Cluster } from "tessera-sdk";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Section } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { reachableLevel } from "./machines";

export function Maintenance({ cluster }: { cluster: Cluster }): ReactNode {
  const level = reachableLevel(cluster);
  return (
    <Section title="Maintenance">
      <div className="divide-y rounded-lg border">
        <Task title={`Cluster level ${cluster.level}`} action={level !== undefined && <RaiseButton level={level} />}>
          Controls which storage formats are enabled.{" "}
          {level === undefined
            ? "It rises by itself a day after all nodes support a higher level."
            : `All nodes support level ${level}.`}
        </Task>
        <Task title="Cluster key" action={<ReplaceKeyButton />}>
          Authenticates nodes to each other. Rotate it if a disk or a join token was compromised.
        </Task>
        <Task title="Add a node">
          <Prose text="Run `tessera cluster token` on an existing node. Start the new node with an empty data folder, `--join` and `--join-token-file`." />
        </Task>
      </div>
    </Section>
  );
}

function Task({ title, action, children }: { title: string; action?: ReactNode; children: ReactNode }): ReactNode {
  return (
    <div className="flex flex-wrap items-center justify-between gap-x-6 gap-y-2 px-4 py-3">
      <div className="min-w-0 grow basis-72">
        <h3 className="font-medium">{title}</h3>
        <p className="mt-0.5 text-muted">{children}</p>
      </div>
      {action}
    </div>
  );
}

function RaiseButton({ level }: { level: number }): ReactNode {
  return (
    <ConfirmButton
      label={`Raise to level ${level}`}
      title="Raise the cluster level?"
      variant="secondary"
      needs="tenants:manage"
      send={(api) => api.putClusterLevel({ level })}
      done={`Cluster level raised to ${level}.`}
    >
      <p>This cannot be undone. You can no longer downgrade to a version that does not support level {level}.</p>
    </ConfirmButton>
  );
}

function ReplaceKeyButton(): ReactNode {
  return (
    <ConfirmButton
      label="Rotate key"
      title="Rotate the cluster key?"
      variant="secondary"
      needs="tenants:manage"
      send={(api) => api.replaceClusterKey()}
      done="Cluster key rotated."
    >
      <p>
        Remove any nodes you do not recognize first. All nodes with data must be reachable; other nodes that are down
        are removed. All join tokens are revoked. Devices are not affected.
      </p>
      <p>If the rotation fails, try again. No node can join until it completes.</p>
    </ConfirmButton>
  );
}
