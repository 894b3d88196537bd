import { type ReactNode, useMemo } from "react";
import type { AuditEntry } from "tessera-sdk";
import { useChangeSearch, useSearchParam } from "../../api/search";
import { ChangedLines } from "../../parts/difference/ChangedLines";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { Segments } from "../../ui/Segments";
import { aroundChanges, differenceOf } from "./difference";

const EXTENTS = [
  { value: "", label: "Changes" },
  { value: "all", label: "Everything" },
];

/** What an entry has changed, line by line. */
export function Changes({ entry: { before, after } }: { entry: AuditEntry }): ReactNode {
  const [extent = ""] = useSearchParam("lines");
  const change = useChangeSearch();
  const lines = useMemo(() => differenceOf(before, after), [before, after]);
  if (lines.length === 0) return <Notice>No change details are available for this entry.</Notice>;
  if (!before || !after) {
    return (
      <Section title={after ? "After" : "Before"}>
        <ChangedLines lines={lines} />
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
        <ChangedLines lines={shown} />
      ) : (
        <Notice>No visible changes. Secrets are never recorded in the audit log.</Notice>
      )}
    </Section>
  );
}
