import type { ReactNode } from "react";
import type { Endpoint } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { webSocketEndpoints } from "../../parts/mqtt/connect";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";

/** Reads the tenant's addresses that a browser can connect to, and says so if there are none. */
export function WithEndpoints({ children }: { children: (endpoints: readonly Endpoint[]) => ReactNode }): ReactNode {
  const { id } = useTenant();
  const read = useRead(["getEndpoints", id, "webSocket"], async (api, signal) =>
    webSocketEndpoints((await api.getEndpoints(id, { signal })).data.data),
  );
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-16" />}>
      {(endpoints) =>
        endpoints.length > 0 ? (
          children(endpoints)
        ) : (
          <Notice tone="warn" title="No WebSocket URL is available">
            Browsers need MQTT over WebSocket, with TLS if the console uses HTTPS. Ask the operator to configure it with{" "}
            <Mono text="--device-url" />.
          </Notice>
        )
      }
    </Loaded>
  );
}
