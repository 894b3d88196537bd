import type { ReactNode } from "react";
import { CodeBlock } from "./CodeBlock";
import { Notice } from "./Notice";

/** A secret that the API shows only in the response that creates it. `what` is such as "the secret" or "the link". */
export function SecretOnce({ secret, what }: { secret: string; what: string }): ReactNode {
  return (
    <div data-shown-once className="flex flex-col gap-3">
      <Notice tone="warn">Copy {what} now. It will not be shown again.</Notice>
      <CodeBlock text={secret} what={what} wraps />
    </div>
  );
}
