import { Check, Copy } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { showToast } from "../api/toasts";
import { visible } from "../format/text";
import { Button } from "./Button";
import { Mono } from "./Mono";

const CONFIRMED_MS = 1_500;

/** Returns whether the text was copied. Browsers offer no clipboard to a page on plain HTTP, except on loopback. */
export async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    showToast("warn", "Could not access the clipboard. Select the text and copy it manually.");
    return false;
  }
}

function useCopy(text: string): [boolean, () => void] {
  const [isCopied, setIsCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = setTimeout(() => setIsCopied(false), CONFIRMED_MS);
    return () => clearTimeout(timer);
  }, [isCopied]);
  return [isCopied, () => void copyText(text).then(setIsCopied)];
}

/** `what` completes its label, as in "Copy the secret". */
export function CopyButton({ text, what }: { text: string; what: string }): ReactNode {
  const [isCopied, copy] = useCopy(text);
  const label = isCopied ? "Copied" : `Copy ${what}`;
  return <Button variant="quiet" isSmall icon={isCopied ? Check : Copy} aria-label={label} onClick={copy} />;
}

/** An identifier or a topic that a click copies. It is cut at the end of its line, unless it `wraps`. */
export function Copyable({ text, wraps = false }: { text: string; wraps?: boolean }): ReactNode {
  const [isCopied, copy] = useCopy(text);
  const Icon = isCopied ? Check : Copy;
  const shown = isCopied
    ? "text-good"
    : "text-muted opacity-0 group-hover/copy:opacity-100 group-focus-visible/copy:opacity-100";
  return (
    <button
      type="button"
      aria-label={`${isCopied ? "Copied" : "Copy"} ${visible(text)}`}
      className="group/copy relative -my-0.5 inline-flex min-h-6 max-w-full select-text items-center gap-1 rounded-sm text-left align-top -outline-offset-2"
      onClick={copy}
    >
      <span className={wraps ? "min-w-0" : "truncate"}>
        <Mono text={text} wraps={wraps} />
      </span>
      <Icon className={`size-3 shrink-0 ${shown}`} />
    </button>
  );
}
