import type { ReactNode } from "react";
import { Button } from "../../ui/Button";
import { SecretOnce } from "../../ui/SecretOnce";

/** A new secret, and what to do with it. */
export function WebhookSecret({ secret, onDone }: { secret: string; onDone: () => void }): ReactNode {
  return (
    <div className="flex flex-col gap-4">
      <SecretOnce secret={secret} what="the secret" />
      <p className="text-muted">
        Use this secret to verify request signatures, with our SDKs or any Standard Webhooks library.
      </p>
      <Button autoFocus variant="primary" className="self-start" onClick={onDone}>
        Done
      </Button>
    </div>
  );
}
