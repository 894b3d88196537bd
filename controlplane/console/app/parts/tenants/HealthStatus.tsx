import type { ReactNode } from "react";
import type { TenantHealth } from "tessera-sdk";
import { Status } from "../../ui/Badge";

/** Give it no health that may be outdated: a tenant is green only while its messages are known to arrive. */
export function HealthStatus({ health }: { health: TenantHealth | undefined }): ReactNode {
  const isSuspended = health?.problems.some(({ kind }) => kind === "suspended");
  switch (health?.state) {
    case "healthy":
      return <Status tone="good">Healthy</Status>;
    case "warning":
      return <Status tone="warn">{isSuspended ? "Suspended" : "Warning"}</Status>;
    case "failing":
      return <Status tone="bad">{isSuspended ? "Suspended" : "Failing"}</Status>;
    default:
      return <Status tone="neutral">Unknown</Status>;
  }
}
