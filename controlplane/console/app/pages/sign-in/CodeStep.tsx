import { type ReactNode, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { CodeField, isCodeNeeded } from "../../parts/second-factor/CodeField";
import { Form } from "../../ui/Form";
import { Entrance } from "./Entrance";

/** Gives `null` for a sign-in that lacks only the second factor. */
export async function unlessCodeNeeded<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (isCodeNeeded(error)) return null;
    throw error;
  }
}

interface Props<R> {
  send: (api: Tessera, proof: { second_factor_code: string }) => Promise<R>;
  onDone: (result: R) => unknown;
  onBack: () => void;
}

/** The last step of each way to sign in, for a user with a second factor. */
export function CodeStep<R>({ send, onDone, onBack }: Props<R>): ReactNode {
  const [code, setCode] = useState("");
  const footer = (
    <button type="button" className="link" onClick={onBack}>
      Go back
    </button>
  );
  return (
    <Entrance title="Two-factor authentication" description="Enter a code to finish signing in." footer={footer}>
      <Form
        send={(api) => send(api, { second_factor_code: code })}
        onDone={onDone}
        submit="Verify"
        isForBrowser
        changesNothing
      >
        <CodeField autoFocus value={code} onChange={setCode} />
      </Form>
    </Entrance>
  );
}
