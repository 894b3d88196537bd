import type { ReactNode } from "react";
import { Copyable } from "../../ui/Copy";
import { Fact } from "../../ui/Facts";
import { useEndpoints } from "./endpoints";

/** Where the tenant's devices connect. It shows nothing if no address is known. */
export function BrokerUrlFact(): ReactNode {
  const endpoints = useEndpoints().data ?? [];
  if (endpoints.length === 0) return null;
  return (
    <Fact name="Broker URL">
      {endpoints.map(({ url }) => (
        <div key={url} className="py-0.5 first:pt-0 last:pb-0">
          <Copyable text={url} wraps />
        </div>
      ))}
    </Fact>
  );
}
