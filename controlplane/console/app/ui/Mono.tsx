import type { ReactNode } from "react";
import { visible } from "../format/text";

/** An identifier, a topic or another line that a device or a customer wrote. */
export function Mono({ text, wraps = false }: { text: string; wraps?: boolean }): ReactNode {
  const shown = visible(text);
  return (
    <span
      title={wraps ? undefined : shown}
      className={`mono ${wraps ? "whitespace-pre-wrap wrap-anywhere" : "whitespace-pre"}`}
    >
      {shown}
    </span>
  );
}
