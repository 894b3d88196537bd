import type { ReactNode } from "react";
import { Button } from "../../ui/Button";
import { BackToSignIn, Entrance } from "./Entrance";

export function MailSent({ onBack, children }: { onBack: () => void; children: ReactNode }): ReactNode {
  return (
    <Entrance title="Check your email" description={children} footer={<BackToSignIn />}>
      <p className="text-muted">If it does not arrive in a few minutes, check your spam folder.</p>
      <Button autoFocus onClick={onBack}>
        Use another email
      </Button>
    </Entrance>
  );
}
