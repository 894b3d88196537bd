import { Link, useBlocker } from "@tanstack/react-router";
import { type ReactNode, useEffect, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { CALLER_KEY, cache } from "../api/cache";
import { changeCaller } from "../api/caller";
import { visible } from "../format/text";
import { CodeField, isCodeNeeded } from "../parts/second-factor/CodeField";
import { Button } from "../ui/Button";
import { Form } from "../ui/Form";
import { TextField } from "../ui/fields";
import { Logo } from "../ui/Logo";
import { Modal } from "../ui/Modal";

const TITLE = "Your session has ended";

const always = (): boolean => true;
const readCallerAgain = (): Promise<void> => cache.invalidateQueries({ queryKey: CALLER_KEY });

/** Hides the whole page, with its drafts, until the same user has signed in again. */
export function SignInAgain({ email }: { email: string }): ReactNode {
  // The back button could open a panel above this.
  useBlocker({ shouldBlockFn: always });
  useEffect(() => {
    addEventListener("focus", readCallerAgain);
    return () => removeEventListener("focus", readCallerAgain);
  }, []);
  return (
    <Modal label={TITLE} className="h-dvh max-h-none w-screen max-w-none items-center gap-6 bg-canvas! px-4 py-[12vh]">
      <Logo />
      <div data-focus-first className="flex w-full max-w-100 flex-col gap-5 rounded-xl border bg-surface p-6 sm:p-8">
        <div>
          <h2 className="font-semibold text-xl tracking-tight">{TITLE}</h2>
          <p className="mt-1.5 text-muted wrap-anywhere">
            Sign in as <bdi className="font-medium text-ink">{visible(email)}</bdi> to continue. Your unsaved changes
            are kept.
          </p>
        </div>
        <PasswordForm email={email} />
      </div>
      <p className="text-center text-muted">
        For single sign-on,{" "}
        <Link to="/login" target="_blank" className="link">
          sign in on a new tab
        </Link>{" "}
        and come back.
      </p>
      <Button variant="quiet" onClick={() => changeCaller()}>
        Discard changes and switch account
      </Button>
    </Modal>
  );
}

function PasswordForm({ email }: { email: string }): ReactNode {
  const [password, setPassword] = useState("");
  const [code, setCode] = useState<string>();
  const send = async (api: Tessera): Promise<void> => {
    try {
      await api.signIn({ email, password, second_factor_code: code });
      await readCallerAgain();
    } catch (error) {
      if (!isCodeNeeded(error)) throw error;
      setCode("");
    }
  };
  return (
    <Form submit="Sign in" send={send} isForBrowser changesNothing>
      <TextField
        label="Password"
        type="password"
        autoComplete="current-password"
        pointer="/password"
        value={password}
        onChange={setPassword}
      />
      {code !== undefined && <CodeField autoFocus value={code} onChange={setCode} />}
    </Form>
  );
}
