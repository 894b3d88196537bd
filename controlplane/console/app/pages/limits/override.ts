import type { Quota, QuotasPatch } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { amountIn, amountText } from "../../parts/limits/amounts";

export interface OverrideDraft {
  limit: string;
  isUnlimited: boolean;
  observe: boolean;
  reason: string;
  /** In the browser's time zone, as an input of the type `datetime-local` has it. Empty means never. */
  endsAt: string;
}

export function draftOf(quota: Quota): OverrideDraft {
  const { unit, source, observe = false, reason, ends_at } = quota;
  const limit = quota.capped ? quota.uncapped_limit : quota.limit;
  return {
    limit: limit == null ? "" : amountText(limit, unit),
    isUnlimited: limit == null && source === "override",
    observe,
    reason: reason ?? "",
    endsAt: ends_at ? localTimeOf(new Date(ends_at)) : "",
  };
}

function localTimeOf(moment: Date): string {
  return new Date(moment.getTime() - moment.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

export function patchOf({ name, unit }: Quota, draft: OverrideDraft, now: number): QuotasPatch {
  const limit = draft.isUnlimited ? null : amountIn(draft.limit, unit, `/quotas/${name}/limit`);
  const seconds = draft.endsAt ? Math.ceil((Date.parse(draft.endsAt) - now) / 1_000) : undefined;
  if (seconds !== undefined && !(seconds > 0)) {
    throw new InvalidField(`/quotas/${name}/ends_after_seconds`, "Choose a time in the future.");
  }
  return {
    quotas: { [name]: { limit, observe: draft.observe && limit !== null, ends_after_seconds: seconds } },
    reason: draft.reason.trim() || undefined,
  };
}
