import type { ReactNode } from "react";
import { codePieces, type Syntax } from "../format/syntax";
import { visibleLines } from "../format/text";
import { CopyButton } from "./Copy";

const COLORS = { comment: "text-muted", string: "text-good", keyword: "text-accent", plain: undefined };

interface Props {
  text: string;
  /** Names it for screen readers and for its button, such as "the payload". */
  what: string;
  /** Long lines wrap instead of scrolling. */
  wraps?: boolean;
  /** Gives a sample of code its colours. */
  syntax?: Syntax;
  /** The same text with other syntax colours. */
  children?: ReactNode;
}

/** Code, JSON or a payload, with a button that copies it. */
export function CodeBlock({ text, what, wraps = false, syntax, children }: Props): ReactNode {
  return (
    <div className="relative min-w-0 rounded-lg border bg-canvas">
      <pre
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
        tabIndex={0}
        className={`mono max-h-112 overflow-auto rounded-lg p-3 pr-10 ${wraps ? "whitespace-pre-wrap wrap-anywhere" : ""}`}
      >
        {children ?? (syntax ? <ColoredCode code={text} syntax={syntax} /> : visibleLines(text))}
      </pre>
      <div className="absolute top-2 right-2 flex rounded-md bg-canvas">
        <CopyButton text={text} what={what} />
      </div>
    </div>
  );
}

function ColoredCode({ code, syntax }: { code: string; syntax: Syntax }): ReactNode {
  return codePieces(code, syntax).map(({ start, text, kind }) => (
    <span key={start} className={COLORS[kind]}>
      {visibleLines(text)}
    </span>
  ));
}
