import { type ReactNode, useState } from "react";
import type { ClientWill } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { formatBytes } from "../../format/numbers";
import { formatDuration } from "../../format/time";
import { bytesOf } from "../../parts/payload/bytes";
import { Payload } from "../../parts/payload/Payload";
import { Button } from "../../ui/Button";
import { None } from "../../ui/Facts";
import { Loaded } from "../../ui/Loaded";
import { Dialog } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";

export function Will({ clientId, will }: { clientId: string; will: ClientWill }): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  const mayRead = useHasScope("messages:read");
  return (
    <div className="flex flex-col items-start gap-1">
      <Mono text={will.topic} wraps />
      <p className="text-muted">
        QoS {will.qos}, {formatBytes(will.size)}
        {will.retain && ", retained"}
        {will.delay_seconds > 0 && `, delayed by ${formatDuration(will.delay_seconds)}`}
      </p>
      {mayRead && will.size > 0 && (
        <Button isSmall onClick={() => setIsOpen(true)}>
          View payload
        </Button>
      )}
      {isOpen && (
        <Dialog title="Last will payload" onClose={() => setIsOpen(false)}>
          <WillPayload clientId={clientId} />
        </Dialog>
      )}
    </div>
  );
}

/** It is read only on request, because the audit log records who reads payloads. */
function WillPayload({ clientId }: { clientId: string }): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["getClientActivityByQuery", id, clientId, "with payload"],
    async (api, signal) => (await api.getClientActivityByQuery(id, clientId, { willPayload: true, signal })).data,
    { isKept: false },
  );
  return (
    <Loaded read={read}>
      {({ will }) => (will ? <Payload bytes={bytesOf(will)} size={will.size} /> : <None>No last will is set.</None>)}
    </Loaded>
  );
}
