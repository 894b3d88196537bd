import type { LinkProps } from "@tanstack/react-router";

/** Something that an operator should know. Names in its sentences stand between backticks. */
export interface Finding {
  tone: "bad" | "warn" | "info";
  title: string;
  /** What it causes, and what to do. */
  advice: string;
  /** The page on which it is mended, and what its link says. */
  place?: { title: string; link: LinkProps };
}

const TONES = ["bad", "warn", "info"];

export function worstFirst(findings: readonly Finding[]): Finding[] {
  return findings.toSorted((one, other) => TONES.indexOf(one.tone) - TONES.indexOf(other.tone));
}
