import type { Quota } from "tessera-sdk";

/** How much of a limit is used, where 1 is all. Gives `undefined` if it is unlimited or not measured. */
export function shareOf({ usage, limit }: Quota): number | undefined {
  return usage == null || limit == null ? undefined : usage / limit;
}

/** It is rounded down, so "100%" means that the limit is reached. */
export function formatShare(share: number): string {
  // Without the small addend, 29 of 100 would be 28%, because 0.29 has no exact binary form.
  return share > 0 && share < 0.01 ? "<1%" : `${Math.floor(share * 100 + 1e-9)}%`;
}

/** The limits with the largest share first. Those without a share come last, and keep their order. */
export function fullestFirst(quotas: readonly Quota[]): Quota[] {
  return quotas.toSorted((one, other) => (shareOf(other) ?? -1) - (shareOf(one) ?? -1));
}
