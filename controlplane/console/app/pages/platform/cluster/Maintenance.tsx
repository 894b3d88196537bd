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
        <Task title={`Level ${cluster.level}`} action={level !== undefined && <RaiseButton level={level} />}>
          The level decides which features and formats the nodes use.{" "}
          {level === undefined
            ? "It can be raised once every node knows a higher one."
            : `Every node knows level ${level}.`}
        </Task>
        <Task title="Key of the cluster" action={<ReplaceKeyButton />}>
          Nodes prove with it that they belong. Replace it if a disk or a join token got into the wrong hands.
        </Task>
        <Task title="Add a node">
          <Prose text="Run `tessera cluster token` on a member. Start the new node with an empty data folder, `--join` and `--join-token-file`." />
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
      title="Raise the level of the cluster?"
      variant="secondary"
      needs="tenants:manage"
      send={(api) => api.putClusterLevel({ level })}
      done={`The cluster has level ${level}.`}
    >
      <p>
        This cannot be undone. A version that does not know level {level} then refuses to start, so you cannot go back
        to it.
      </p>
    </ConfirmButton>
  );
}

function ReplaceKeyButton(): ReactNode {
  return (
    <ConfirmButton
      label="Replace the key"
      title="Replace the key of the cluster?"
      variant="secondary"
      needs="tenants:manage"
      send={(api) => api.replaceClusterKey()}
      done="The key is replaced."
    >
      <p>
        First remove every node that is not yours. Members that hold data must answer; others that are down are removed.
        Devices notice nothing, and all join tokens stop working.
      </p>
      <p>If it fails half way, repeat it, since no node can join until then.</p>
    </ConfirmButton>
  );
}
