import type { ReactNode } from "react";
import { CodeBlock } from "../../ui/CodeBlock";
import { ColoredJson } from "./ColoredJson";

/** A value as indented JSON with syntax colours. */
export function JsonBlock({ value, what }: { value: object; what: string }): ReactNode {
  const json = JSON.stringify(value, null, 2);
  return (
    <CodeBlock text={json} what={what}>
      <ColoredJson json={json} />
    </CodeBlock>
  );
}
