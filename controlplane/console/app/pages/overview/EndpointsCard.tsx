import type { ReactNode } from "react";
import { useEndpoints } from "../../parts/broker/endpoints";
import { NoAddressNotice } from "../../parts/broker/NoAddressNotice";
import { Copyable } from "../../ui/Copy";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { SummaryCard } from "./SummaryCard";

const TRANSPORTS = new Map([
  ["mqtt", "TCP"],
  ["mqtts", "TLS"],
  ["ws", "WebSocket"],
  ["wss", "WebSocket with TLS"],
]);

export function EndpointsCard(): ReactNode {
  const read = useEndpoints();
  if (read.data?.length === 0) return <NoAddressNotice />;
  return (
    <SummaryCard title="Broker address">
      <Loaded read={read} skeleton={<Skeleton className="h-10" />}>
        {(endpoints) => (
          <dl className="flex flex-wrap gap-x-6 gap-y-2">
            {Array.from(new Set(endpoints.map(({ scheme }) => scheme)), (scheme) => (
              <div key={scheme} className="flex min-w-0 flex-col gap-1">
                <dt className="text-muted text-xs">{TRANSPORTS.get(scheme) ?? scheme}</dt>
                {endpoints
                  .filter((endpoint) => endpoint.scheme === scheme)
                  .map(({ url }) => (
                    <dd key={url}>
                      <Copyable text={url} wraps />
                    </dd>
                  ))}
              </div>
            ))}
          </dl>
        )}
      </Loaded>
    </SummaryCard>
  );
}
