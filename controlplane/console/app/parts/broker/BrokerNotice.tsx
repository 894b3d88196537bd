import type { ReactNode } from "react";
import { Notice } from "../../ui/Notice";
import type { BrokerStatus } from "./status";

export function BrokerNotice({ status }: { status: BrokerStatus | undefined }): ReactNode {
  if (status === "degraded") {
    return (
      <Notice tone="warn" title="Part of the broker is not responding">
        Some devices may reconnect, and current usage may be out of date.
      </Notice>
    );
  }
  if (status !== "down") return null;
  return (
    <Notice tone="bad" title="The broker is not responding">
      Devices may be unable to connect or send messages. Current usage is unavailable until it recovers.
    </Notice>
  );
}
