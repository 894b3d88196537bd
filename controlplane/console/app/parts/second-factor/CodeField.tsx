import { type ReactNode, useState } from "react";
import { ApiError } from "tessera-sdk";
import { TextField } from "../../ui/fields";

export function isCodeNeeded(error: unknown): boolean {
  return error instanceof ApiError && error.code === "second_factor_needed";
}

interface Props {
  value: string;
  onChange: (value: string) => void;
  autoFocus?: boolean;
}

const CODE = { pointer: "/second_factor_code", isMono: true } as const;

export function AppCodeField(props: Props): ReactNode {
  return (
    <TextField
      label="Authentication code"
      hint="The 6-digit code from your authenticator app."
      inputMode="numeric"
      autoComplete="one-time-code"
      {...CODE}
      {...props}
    />
  );
}

/** The API takes both kinds of code in one member. They have two fields so that a phone shows the right keyboard. */
export function CodeField(props: Props): ReactNode {
  const [kind, setKind] = useState<"app" | "recovery">();
  const isRecovery = kind === "recovery";
  const toggle = (): void => {
    setKind(isRecovery ? "app" : "recovery");
    props.onChange("");
  };
  return (
    <div className="flex flex-col gap-1">
      {isRecovery ? (
        <TextField
          label="Recovery code"
          hint="Each code works once. If you have none left, contact support."
          {...CODE}
          {...props}
          autoFocus
        />
      ) : (
        <AppCodeField {...props} autoFocus={props.autoFocus || kind === "app"} />
      )}
      <button type="button" className="link min-h-6 w-fit text-xs" onClick={toggle}>
        {isRecovery ? "Use your authenticator app" : "Use a recovery code"}
      </button>
    </div>
  );
}
