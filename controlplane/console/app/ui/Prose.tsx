import type { ReactNode } from "react";
import { splitAtNames, visible } from "../format/text";
import { Mono } from "./Mono";

/** A name up to this length stays on one line. A longer one flows with the sentence. */
const UNBROKEN_LENGTH_MAX = 28;

/** Sentences of the API, which puts names between backticks. */
export function Prose({ text }: { text: string }): ReactNode {
  return splitAtNames(text).map(({ start, text, isName }) =>
    isName ? (
      <span
        key={start}
        className={`rounded-sm bg-ink/6 box-decoration-clone px-1 font-normal text-ink leading-tight ${text.length <= UNBROKEN_LENGTH_MAX ? "inline-block max-w-full" : ""}`}
      >
        <Mono text={text} wraps />
      </span>
    ) : (
      visible(text)
    ),
  );
}
