import { Check, Clock, type LucideIcon, Minus, TriangleAlert, X } from "lucide-react";
import type { ReactNode } from "react";
import type { Outcome } from "./checks";

export const OUTCOME_LOOKS: Record<Outcome, { word: string; Icon: LucideIcon; mark: string }> = {
  passes: { word: "Passed", Icon: Check, mark: "bg-good-soft text-good" },
  stops: { word: "Failed", Icon: X, mark: "bg-bad text-on-accent" },
  delays: { word: "Delayed", Icon: Clock, mark: "bg-warn-soft text-warn ring-1 ring-warn-fill" },
  warns: { word: "Warning", Icon: TriangleAlert, mark: "bg-warn-soft text-warn ring-1 ring-warn-fill" },
  open: { word: "Not checked", Icon: Minus, mark: "bg-subtle text-muted" },
  unreached: { word: "Not reached", Icon: Minus, mark: "bg-subtle text-muted" },
};

/** It only illustrates: put the outcome's word beside it. */
export function OutcomeMark({ outcome }: { outcome: Outcome }): ReactNode {
  const { Icon, mark } = OUTCOME_LOOKS[outcome];
  return (
    <span className={`flex size-5 shrink-0 items-center justify-center rounded-full ${mark}`}>
      <Icon className="size-3" strokeWidth={3} />
    </span>
  );
}
