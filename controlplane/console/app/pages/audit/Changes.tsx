import { type ReactNode, useMemo } from "react";
import type { AuditEntry } from "tessera-sdk";
import { useChangeSearch, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { Segments } from "../../ui/Segments";
import { aroundChanges, differenceOf, type Line } from "./difference";

const LOOKS = {
  same: { Tag: "span", sign: "", said: "", colors: "text-muted" },
  added: { Tag: "ins", sign: "+", said: "Added: ", colors: "bg-good-soft text-good" },
  removed: { Tag: "del", sign: "−", said: "Removed: ", colors: "bg-bad-soft text-bad" },
} as const;

const EXTENTS = [
  { value: "", label: "Changes" },
  { value: "all", label: "Everything" },
];

/** What an entry has changed, line by line. */
export function Changes({ entry: { before, after } }: { entry: AuditEntry }): ReactNode {
  const [extent = ""] = useSearchParam("lines");
  const change = useChangeSearch();
  const lines = useMemo(() => differenceOf(before, after), [before, after]);
  if (lines.length === 0) return <Notice>This entry has no values from before or after that you can see.</Notice>;
  if (!before || !after) {
    return (
      <Section title={after ? "After" : "Before"}>
        <Lines lines={lines} />
      </Section>
    );
  }
  const shown = extent === "all" ? lines : aroundChanges(lines);
  const choose = (lines: string): void => change({ lines: lines || undefined }, { replace: true });
  return (
    <Section
      title="Before and after"
      actions={<Segments label="Lines to show" choices={EXTENTS} value={extent} onChange={choose} />}
    >
      {shown.length > 0 ? (
        <Lines lines={shown} />
      ) : (
        <Notice>No value differs. Secrets are never recorded, so a new secret does not show here.</Notice>
      )}
    </Section>
  );
}

function Lines({ lines }: { lines: readonly Line[] }): ReactNode {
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
