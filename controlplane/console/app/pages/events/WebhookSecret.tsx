import type { ReactNode } from "react";
import { Button } from "../../ui/Button";
import { SecretOnce } from "../../ui/SecretOnce";

/** A new secret, and what to do with it. */
export function WebhookSecret({ secret, onDone }: { secret: string; onDone: () => void }): ReactNode {
  return (
    <div className="flex flex-col gap-4">
      <SecretOnce secret={secret} what="the secret" />
      <p className="text-muted">
        Your service verifies each request with this secret. Our SDKs do that, and so does any library for Standard
        Webhooks.
      </p>
      <Button autoFocus variant="primary" className="self-start" onClick={onDone}>
        Done
      </Button>
    </div>
  );
}
