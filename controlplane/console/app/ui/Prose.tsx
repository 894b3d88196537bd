import type { ReactNode } from "react";
import { splitAtNames, visible } from "../format/text";
import { Mono } from "./Mono";

/** Sentences of the API, which puts names between backticks. */
export function Prose({ text }: { text: string }): ReactNode {
  return splitAtNames(text).map(({ start, text, isName }) =>
    isName ? (
      <span key={start} className="inline-block max-w-full rounded-sm bg-ink/6 px-1 leading-tight font-normal text-ink">
        <Mono text={text} wraps />
      </span>
    ) : (
      visible(text)
    ),
  );
}
