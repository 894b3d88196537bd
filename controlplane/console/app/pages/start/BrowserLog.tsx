import { Globe, Play, Square } from "lucide-react";
import type { ReactNode } from "react";
import type { Credential, CredentialWithSecret } from "tessera-sdk";
import { Button } from "../../ui/Button";
import { Mono } from "../../ui/Mono";
import type { Run } from "./browserDevice";
import { NewSecretButton } from "./NewSecretButton";

/** What the device in the browser prints. */
export function BrowserLog({ run, onStop }: { run: Run; onStop: () => void }): ReactNode {
  return (
    <div className="rounded-lg border bg-canvas">
      <div className="flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs">
        <Globe className="size-3.5" />
        <span className="grow font-medium">The device in this browser</span>
        {run.isActive && (
          <Button variant="quiet" isSmall icon={Square} onClick={onStop}>
            Stop
          </Button>
        )}
      </div>
      <div role="log" aria-label="Output of the device in this browser" className="min-h-26 p-3">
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
  onSecret: (credential: CredentialWithSecret) => void;
  onPlay: (credential: CredentialWithSecret) => void;
}

export function TryButton({ credential, secret, onSecret, onPlay }: TryProps): ReactNode {
  const playWithNew = (rotated: CredentialWithSecret): void => {
    onSecret(rotated);
    onPlay(rotated);
  };
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
      {secret ? (
        <Button isSmall icon={Play} onClick={() => onPlay({ ...credential, secret })}>
          Try it here
        </Button>
      ) : (
        <NewSecretButton icon={Play} name={credential.username} onSecret={playWithNew}>
          Try it here
        </NewSecretButton>
      )}
      <p className="text-muted text-xs">This browser then plays the device{secret ? "" : ", with a new secret"}.</p>
    </div>
  );
}
