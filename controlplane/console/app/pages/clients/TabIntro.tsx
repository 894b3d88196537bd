import type { ReactNode } from "react";

/** The sentence above a tab's table, and the button that belongs to it. */
export function TabIntro({ action, children }: { action: ReactNode; children: ReactNode }): ReactNode {
  return (
    <div className="flex min-h-8 flex-wrap items-center justify-between gap-x-4 gap-y-2">
      <p className="text-muted">{children}</p>
      {action}
    </div>
  );
}
