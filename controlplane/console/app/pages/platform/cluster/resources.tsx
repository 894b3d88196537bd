import type { ReactNode } from "react";
import type { NodeResources, ResourceUsage } from "tessera-sdk";
import { formatBytes, formatCount } from "../../../format/numbers";
import { None } from "../../../ui/Facts";
import { Meter } from "../../../ui/Meter";
import { isDown, type Machine } from "./machines";

interface Resource {
  title: string;
  key: keyof NodeResources;
  /** The figures behind its percentage. */
  describe: (usage: ResourceUsage) => string;
}

export const RESOURCES: readonly Resource[] = [
  {
    title: "CPU",
    key: "cpu_millicores",
    describe: ({ used, total }) => `${(used / 1_000).toFixed(2)} of ${formatCount(total / 1_000, "core")}`,
  },
  {
    title: "Memory",
    key: "memory_bytes",
    describe: ({ used, total }) => `${formatBytes(used)} of ${formatBytes(total)}`,
  },
  { title: "Disk", key: "disk_bytes", describe: ({ used, total }) => `${formatBytes(total - used)} free` },
];

/** A node that is down, or has not reported lately, has no figures. */
export function ResourceMeter({ machine, resource }: { machine: Machine; resource: Resource }): ReactNode {
  const usage = machine.node?.resources?.[resource.key];
  if (!usage?.total || isDown(machine)) return <None>Not reported</None>;
  const share = usage.used / usage.total;
  return (
    <div className="flex max-w-64 flex-col gap-1">
      <p className="truncate">
        {Math.round(share * 100)}% <span className="ml-1 text-muted text-xs">{resource.describe(usage)}</span>
      </p>
      <Meter share={share} />
    </div>
  );
}
