import { type ReactNode, useState } from "react";
import type { Me } from "tessera-sdk";
import { useRead } from "../../../api/read";
import { CodeField } from "../../../parts/second-factor/CodeField";
import { RecoveryCodeList } from "../../../parts/second-factor/RecoveryCodeList";
import { SecondFactorState } from "../../../parts/second-factor/SecondFactorState";
import { SetupSteps } from "../../../parts/second-factor/SetupSteps";
import { Button } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { Fact, Facts } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { Dialog } from "../../../ui/Modal";
import { Card, Section, Toolbar } from "../../../ui/Page";

export function TwoFactor({ user }: { user: Me }): ReactNode {
  const [dialog, setDialog] = useState<"setup" | "codes" | "off">();
  const close = (): void => setDialog(undefined);
  return (
    <Section
      title="Two-factor authentication"
      description="Protect your account with a code from an authenticator app at each sign-in."
    >
      <Card className="flex flex-col gap-4">
        <Facts>
          <Fact name="Authenticator app">
            <SecondFactorState of={user} />
          </Fact>
          {user.has_second_factor && (
            <Fact name="Recovery codes">
              <CodesLeft />
            </Fact>
          )}
        </Facts>
        <Toolbar>
          {user.has_second_factor ? (
            <>
              <Button onClick={() => setDialog("codes")}>Generate new recovery codes</Button>
              <Button variant="danger" onClick={() => setDialog("off")}>
                Turn off
              </Button>
            </>
          ) : (
            <Button onClick={() => setDialog("setup")}>Set up two-factor authentication</Button>
          )}
        </Toolbar>
      </Card>
      {dialog === "setup" && (
        <Dialog title="Set up two-factor authentication" onClose={close}>
          <SetupSteps onDone={close} />
        </Dialog>
      )}
      {dialog === "codes" && <NewCodesDialog onClose={close} />}
      {dialog === "off" && <TurnOffDialog onClose={close} />}
    </Section>
  );
}

function CodesLeft(): ReactNode {
  const read = useRead(["getSecondFactor"], (api, signal) => api.getSecondFactor({ signal }));
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-5 w-16" />}>
      {({ data }) => `${data.recovery_codes_left} left`}
    </Loaded>
  );
}

function NewCodesDialog({ onClose }: { onClose: () => void }): ReactNode {
  const [draft, bind] = useDraft({ second_factor_code: "" });
  const [codes, setCodes] = useState<readonly string[]>();
  return (
    <Dialog title="New recovery codes" onClose={onClose}>
      {codes ? (
        <RecoveryCodeList codes={codes} onDone={onClose} />
      ) : (
        <Form
          submit="Generate codes"
          send={(api) => api.replaceRecoveryCodes(draft)}
          onDone={({ data }) => setCodes(data.recovery_codes)}
          isForBrowser
        >
          <p className="text-muted">Your current recovery codes will stop working.</p>
          <CodeField {...bind("second_factor_code")} />
        </Form>
      )}
    </Dialog>
  );
}

function TurnOffDialog({ onClose }: { onClose: () => void }): ReactNode {
  const [draft, bind] = useDraft({ second_factor_code: "" });
  return (
    <Dialog title="Turn off two-factor authentication?" onClose={onClose}>
      <Form
        submit="Turn off"
        variant="destructive"
        send={(api) => api.disableSecondFactor(draft)}
        done="Two-factor authentication is off."
        onDone={onClose}
        isForBrowser
      >
        <p className="text-muted">
          Your authenticator app and recovery codes will stop working. Where two-factor authentication is required, you
          lose access until you set it up again.
        </p>
        <CodeField {...bind("second_factor_code")} />
      </Form>
    </Dialog>
  );
}
