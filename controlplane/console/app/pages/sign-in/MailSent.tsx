import type { ReactNode } from "react";
import { Button } from "../../ui/Button";
import { BackToSignIn, Entrance } from "./Entrance";

export function MailSent({ onBack, children }: { onBack: () => void; children: ReactNode }): ReactNode {
  return (
    <Entrance title="Check your email" description={children} footer={<BackToSignIn />}>
      <p className="text-muted">If nothing arrives in a few minutes, look into your spam folder.</p>
      <Button autoFocus onClick={onBack}>
        Change the address
      </Button>
    </Entrance>
  );
}
