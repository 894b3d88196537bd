import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { Meter } from "../../ui/Meter";
import { formatShare, shareOf } from "./shares";

/** The share of a limit that is used, as a bar and in percent. */
export function UsageMeter({ quota }: { quota: Quota }): ReactNode {
  const share = shareOf(quota);
  if (share === undefined) return null;
  return (
    <div className="flex items-center gap-2">
      <Meter share={share} />
      <span className="min-w-9 shrink-0 text-right text-muted text-xs">{formatShare(share)}</span>
    </div>
  );
}
