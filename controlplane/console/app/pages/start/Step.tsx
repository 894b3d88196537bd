import { Check } from "lucide-react";
import { type ReactNode, useId } from "react";
import { useIsPaused } from "../../api/pause";

export const STEP_TITLES = {
  create: "Create a credential",
  connect: "Connect your device",
  message: "Exchange messages",
};

const MARKS = {
  done: "bg-good-soft text-good",
  current: "bg-accent text-on-accent",
  later: "border bg-surface text-muted",
};

interface Props {
  number: number;
  title: string;
  state: keyof typeof MARKS;
  children: ReactNode;
}

export function Steps({ children }: { children: ReactNode }): ReactNode {
  return <ol aria-label="Steps">{children}</ol>;
}

export function Step({ number, title, state, children }: Props): ReactNode {
  const id = useId();
  return (
    <li
      aria-labelledby={id}
      aria-current={state === "current" ? "step" : undefined}
      className="group/step grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 sm:gap-x-4"
    >
      <span aria-hidden className={`grid size-6 place-items-center rounded-full font-medium text-xs ${MARKS[state]}`}>
        {state === "done" ? <Check className="size-3.5" strokeWidth={3} /> : number}
      </span>
      <h2 id={id} aria-live="polite" className={`font-semibold text-lg ${state === "later" ? "text-muted" : ""}`}>
        {title}
        {state === "done" && <span className="sr-only"> (done)</span>}
      </h2>
      <span className="mx-auto my-1.5 w-px bg-line group-last/step:invisible max-sm:hidden" />
      <div className="flex flex-col gap-3 pt-1.5 pb-8 group-last/step:pb-2 max-sm:col-span-2">{children}</div>
    </li>
  );
}

const DOTS = { waiting: "bg-accent", good: "bg-good", idle: "border border-control" };

/** A sentence that changes by itself. Unlike `Status`, it wraps. */
export function StatusLine({ state, children }: { state: keyof typeof DOTS; children: ReactNode }): ReactNode {
  const pulses = !useIsPaused() && state === "waiting";
  return (
    <p role="status" className="flex gap-2">
      <span
        className={`mt-1.5 size-2 shrink-0 rounded-full ${DOTS[state]} ${pulses ? "motion-safe:animate-pulse" : ""}`}
      />
      <span className="min-w-0">{children}</span>
    </p>
  );
}
