import type { ReactNode } from "react";
import { visible } from "../format/text";
import { Mono } from "./Mono";

/** Sentences whose names and commands are in backticks, as in the API's explanations. They stay text. */
export function Prose({ text }: { text: string }): ReactNode {
  return [...text.matchAll(/`([^`]+)`|[^`]+|`/g)].map(({ 0: whole, 1: code, index }) =>
    code ? <Mono key={index} text={code} wraps /> : visible(whole),
  );
}
