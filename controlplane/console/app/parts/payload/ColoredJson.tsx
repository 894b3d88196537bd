import type { ReactNode } from "react";
import { visibleLines } from "../../format/text";
import { jsonPieces } from "./json";

/** Each piece is an element, so a longer text stays plain. */
const COLORED_CHARACTERS_MAX = 16 * 1024;

const COLORS = { name: "text-accent", string: "text-good", literal: "text-warn", punctuation: "text-muted" };

/** The result of `indentJson`, with syntax colours. */
export function ColoredJson({ json }: { json: string }): ReactNode {
  if (json.length > COLORED_CHARACTERS_MAX) return visibleLines(json);
  return jsonPieces(json).map(({ start, text, kind }) => (
    <span key={start} className={COLORS[kind]}>
      {visibleLines(text)}
    </span>
  ));
}
