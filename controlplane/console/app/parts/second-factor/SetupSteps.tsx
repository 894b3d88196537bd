import { type ReactNode, useState } from "react";
import type { SecondFactorSetup, Tessera } from "tessera-sdk";
import { fieldErrors } from "../../api/failure";
import { CodeBlock } from "../../ui/CodeBlock";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { AppCodeField } from "./CodeField";
import { QrCode } from "./QrCode";
import { RecoveryCodeList } from "./RecoveryCodeList";

/** Sets up a second factor: a key for the app, its first code, and the recovery codes. */
export function SetupSteps({ onDone }: { onDone: () => void }): ReactNode {
  const [setup, setSetup] = useState<SecondFactorSetup>();
  const [codes, setCodes] = useState<readonly string[]>();
  if (codes) return <RecoveryCodeList {...{ codes, onDone }} />;
  return setup ? <Scan setup={setup} onDone={setCodes} /> : <Begin onDone={setSetup} />;
}

/** Only the API knows whether the sign-in is so recent that no password is needed. */
function Begin({ onDone }: { onDone: (setup: SecondFactorSetup) => void }): ReactNode {
  const [password, setPassword] = useState<string>();
  const begin = async (api: Tessera): Promise<SecondFactorSetup | undefined> => {
    try {
      return (await api.beginSecondFactorSetup({ current_password: password })).data;
    } catch (error) {
      if (password === undefined && fieldErrors(error).length > 0) return undefined;
      throw error;
    }
  };
  return (
    <Form
      submit="Continue"
      send={begin}
      onDone={(setup) => (setup ? onDone(setup) : setPassword(""))}
      isForBrowser
      changesNothing
    >
      <p className="text-muted">
        You need an authenticator app on your phone, or a password manager that generates codes. When you finish, you
        are signed out everywhere else.
      </p>
      {password !== undefined && (
        <TextField
          label="Current password"
          hint="Required to confirm your identity."
          type="password"
          autoComplete="current-password"
          autoFocus
          pointer="/current_password"
          value={password}
          onChange={setPassword}
        />
      )}
    </Form>
  );
}

function Scan({ setup, onDone }: { setup: SecondFactorSetup; onDone: (codes: readonly string[]) => void }): ReactNode {
  const [code, setCode] = useState("");
  return (
    <Form
      submit="Turn on"
      send={(api) => api.enableSecondFactor({ second_factor_code: code })}
      onDone={({ data }) => onDone(data.recovery_codes)}
      isForBrowser
    >
      <p>Scan this QR code with your authenticator app.</p>
      <QrCode text={setup.uri} label="QR code with your setup key" />
      <div data-shown-once className="flex flex-col gap-1.5">
        <p className="text-muted">Or enter this setup key:</p>
        <CodeBlock text={setup.secret} what="the setup key" wraps />
      </div>
      <AppCodeField autoFocus value={code} onChange={setCode} />
    </Form>
  );
}
