import { Globe, Play, Square } from "lucide-react";
import type { ReactNode } from "react";
import type { Credential, CredentialWithSecret } from "tessera-sdk";
import { useEndpoints } from "../../parts/broker/endpoints";
import { webSocketEndpoints } from "../../parts/mqtt/connect";
import { Button } from "../../ui/Button";
import { Mono } from "../../ui/Mono";
import type { Run } from "./browserDevice";

/** What the device in the browser prints. */
export function BrowserLog({ run, onStop }: { run: Run; onStop: () => void }): ReactNode {
  return (
    <div className="rounded-lg border bg-canvas">
      <div className="flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs">
        <Globe className="size-3.5" />
        <span className="grow font-medium">Simulated device</span>
        {run.isActive && (
          <Button variant="quiet" isSmall icon={Square} onClick={onStop}>
            Stop
          </Button>
        )}
      </div>
      <div role="log" aria-label="Simulated device output" className="min-h-26 p-3">
        {run.lines.map(({ id, text }) => (
          <p key={id}>
            <Mono text={text} wraps />
          </p>
        ))}
      </div>
    </div>
  );
}

interface TryProps {
  credential: Credential;
  secret: string | undefined;
  onPlay: (credential: CredentialWithSecret) => void;
}

export function TryButton({ credential, secret, onPlay }: TryProps): ReactNode {
  return (
    <IfBrowserCanConnect>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
        <Button
          isSmall
          icon={Play}
          needs={secret ? undefined : "tokens:write"}
          onClick={() => onPlay({ ...credential, secret })}
        >
          Simulate device
        </Button>
        <p className="text-muted text-xs">
          Runs in this browser. {!secret && "It uses a temporary token, so the device's secret stays valid."}
        </p>
      </div>
    </IfBrowserCanConnect>
  );
}

export function IfBrowserCanConnect({ children }: { children: ReactNode }): ReactNode {
  const endpoints = useEndpoints().data;
  if (!endpoints || webSocketEndpoints(endpoints).length > 0) return children;
  return <p className="text-muted">Simulation is unavailable because no WebSocket URL is configured.</p>;
}
