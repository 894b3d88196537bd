import type { ReactNode } from "react";

export type Tone = "neutral" | "info" | "good" | "warn" | "bad";

const TONES: Record<Tone, string> = {
  neutral: "bg-subtle text-muted",
  info: "bg-accent-soft text-accent",
  good: "bg-good-soft text-good",
  warn: "bg-warn-soft text-warn",
  bad: "bg-bad-soft text-bad",
};

const DOTS: Record<Tone, string> = {
  neutral: "border border-control",
  info: "bg-accent",
  good: "bg-good",
  warn: "bg-warn-fill",
  bad: "bg-bad",
};

/** A short word that sets something apart, such as a role or an exception. */
export function Badge({ tone = "neutral", children }: { tone?: Tone; children: ReactNode }): ReactNode {
  return (
    <span
      className={`inline-block max-w-full truncate rounded px-1.5 py-0.5 align-middle font-medium text-xs ${TONES[tone]}`}
    >
      {children}
    </span>
  );
}

/** The state of something, such as "Online". The word says it, and the dot helps to scan a list. */
export function Status({ tone, children }: { tone: Tone; children: ReactNode }): ReactNode {
  return (
    <span
      className={`inline-flex items-center gap-2 whitespace-nowrap align-top ${tone === "neutral" ? "text-muted" : ""}`}
    >
      <span className={`size-2 shrink-0 rounded-full ${DOTS[tone]}`} />
      {children}
    </span>
  );
}
