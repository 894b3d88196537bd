import type { ReactNode } from "react";

/** From this share on, the API counts a tenant as near a limit. */
export const NEAR = 0.8;

/** How much of a limit is used. It only illustrates: put the figures beside it as text. */
export function Meter({ share }: { share: number }): ReactNode {
  const color = share >= 1 ? "bg-bad" : share >= NEAR ? "bg-warn-fill" : "bg-accent";
  return (
    <div aria-hidden className="h-1.5 w-full overflow-hidden rounded-full bg-subtle">
      <div
        className={`h-full rounded-full ${share > 0 ? "min-w-1" : ""} ${color}`}
        style={{ width: `${Math.min(share, 1) * 100}%` }}
      />
    </div>
  );
}
