import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { SummaryCard } from "./SummaryCard";

const TRANSPORTS = new Map([
  ["mqtt", "TCP"],
  ["mqtts", "TLS"],
  ["ws", "WebSocket"],
  ["wss", "WebSocket with TLS"],
]);

export function EndpointsCard(): ReactNode {
  const { id } = useTenant();
  const read = useRead(["getEndpoints", id], (api, signal) => api.getEndpoints(id, { signal }));
  return (
    <SummaryCard title="Endpoints for devices">
      <Loaded read={read} skeleton={<Skeleton className="h-27.5" />}>
        {({ data: { data: endpoints } }) =>
          endpoints.length === 0 ? (
            <p className="text-muted">
              The operator of this installation has not named any addresses. Ask them where devices connect.
            </p>
          ) : (
            <Facts>
              {endpoints.map(({ scheme, url }) => (
                <Fact key={url} name={TRANSPORTS.get(scheme) ?? scheme}>
                  <Copyable text={url} wraps />
                </Fact>
              ))}
            </Facts>
          )
        }
      </Loaded>
    </SummaryCard>
  );
}
