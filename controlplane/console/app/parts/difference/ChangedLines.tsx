import type { ReactNode } from "react";
import { visible } from "../../format/text";
import type { Line } from "./lines";

const LOOKS = {
  same: { Tag: "span", sign: "", said: "", colors: "text-muted" },
  added: { Tag: "ins", sign: "+", said: "Added: ", colors: "bg-good-soft text-good" },
  removed: { Tag: "del", sign: "−", said: "Removed: ", colors: "bg-bad-soft text-bad" },
} as const;

export function ChangedLines({ lines }: { lines: readonly Line[] }): ReactNode {
  return (
    <div className="mono overflow-hidden rounded-lg border bg-canvas py-1.5">
      {lines.map((line, position) => (
        <div key={line.index}>
          {line.index - 1 > (lines[position - 1]?.index ?? -1) && (
            <div aria-hidden className="pl-7 text-muted">
              …
            </div>
          )}
          <ChangedLine line={line} />
        </div>
      ))}
    </div>
  );
}

function ChangedLine({ line: { change, text } }: { line: Line }): ReactNode {
  const { Tag, sign, said, colors } = LOOKS[change];
  return (
    <div className={`relative flex pr-3 ${colors}`}>
      <span aria-hidden className="w-7 shrink-0 select-none text-center">
        {sign}
      </span>
      <span className="sr-only">{said}</span>
      <Tag className="min-w-0 whitespace-pre-wrap no-underline wrap-anywhere">{visible(text)}</Tag>
    </div>
  );
}
