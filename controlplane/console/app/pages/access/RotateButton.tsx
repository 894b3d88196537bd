import { RefreshCw } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Result, Tessera } from "tessera-sdk";
import { Button } from "../../ui/Button";
import { Form } from "../../ui/Form";
import { Dialog } from "../../ui/Modal";
import { SecretOnce } from "../../ui/SecretOnce";

interface Props {
  label: string;
  send: (api: Tessera) => Promise<Result<{ secret?: string }>>;
  /** Says what becomes of the former secret, and has the form's fields. */
  children: ReactNode;
}

/** Asks before it makes a new secret, and then shows that once. */
export function RotateButton({ label, send, children }: Props): ReactNode {
  const [step, setStep] = useState<"closed" | "asking" | { secret: string }>("closed");
  const close = (): void => setStep("closed");
  return (
    <>
      <Button icon={RefreshCw} needs="credentials:write" onClick={() => setStep("asking")}>
        {label}
      </Button>
      {step === "asking" && (
        <Dialog title="Create a new secret?" onClose={close}>
          <Form
            submit="Create secret"
            send={send}
            done="Secret created."
            onDone={({ data: { secret } }) => setStep(secret ? { secret } : "closed")}
            onCancel={close}
          >
            {children}
          </Form>
        </Dialog>
      )}
      {typeof step === "object" && (
        <Dialog title="New secret" onClose={close}>
          <SecretOnce secret={step.secret} what="the secret" />
          <Button variant="primary" className="w-fit" onClick={close}>
            Done
          </Button>
        </Dialog>
      )}
    </>
  );
}
