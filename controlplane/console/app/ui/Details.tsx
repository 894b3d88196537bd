import { ChevronRight } from "lucide-react";
import type { ReactNode } from "react";

/** What few readers need, such as protocol codes or advanced settings. It is folded at first. */
export function Details({ summary, children }: { summary: string; children: ReactNode }): ReactNode {
  return (
    <details className="min-w-0">
      <summary className="flex min-h-6 w-fit items-center gap-1 rounded-sm text-muted hover:text-ink">
        <ChevronRight className="size-4 shrink-0 [[open]>summary>&]:rotate-90" />
        {summary}
      </summary>
      <div className="mt-2 flex flex-col gap-6">{children}</div>
    </details>
  );
}
