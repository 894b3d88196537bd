import type { Quota } from "tessera-sdk";
import { fullestFirst, shareOf } from "../../parts/limits/shares";
import { KEY_LIMITS, titleOfLimit } from "../../parts/limits/titles";
import { NEAR } from "../../ui/Meter";

export interface LimitGroup {
  title: string;
  /** It is shown without unfolding. */
  isProminent: boolean;
  quotas: readonly Quota[];
}

const ATTENTION = "Needs attention";
const KEY = "Key limits";
const FIRST_TITLES = [ATTENTION, KEY, "Totals", "Rates"];

/** Only the key limits are known by name, so a new limit finds its place too. */
function groupTitleOf(quota: Quota): string {
  if ((shareOf(quota) ?? 0) >= NEAR || quota.exceeded) return ATTENTION;
  if (KEY_LIMITS.includes(quota.name)) return KEY;
  if (quota.scope !== "tenant") return `Per ${quota.scope}`;
  return quota.unit.includes(" per ") ? "Rates" : "Totals";
}

/** The groups about the whole tenant come first, and then the others by their size. */
export function groupLimits(quotas: readonly Quota[]): LimitGroup[] {
  const groups = [...new Set(quotas.map(groupTitleOf))].map((title) => {
    const members = quotas.filter((quota) => groupTitleOf(quota) === title);
    return {
      title,
      isProminent: title === ATTENTION || title === KEY,
      quotas: title === ATTENTION ? fullestFirst(members) : members,
    };
  });
  const rank = ({ title }: LimitGroup): number =>
    FIRST_TITLES.includes(title) ? FIRST_TITLES.indexOf(title) : FIRST_TITLES.length;
  return groups.sort((one, other) => rank(one) - rank(other) || other.quotas.length - one.quotas.length);
}

/** Whether each word is in the limit's name or description. */
export function matches({ name, description }: Quota, search: string): boolean {
  const text = `${name} ${titleOfLimit(name)} ${description}`.toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
