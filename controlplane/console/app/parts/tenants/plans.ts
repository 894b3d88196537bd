import type { Plan } from "tessera-sdk";
import { formatNumber } from "../../format/numbers";

/** "For 100 connections and 50 messages a second." */
export function sizeOfPlan({ limits }: Plan): string {
  const amount = (quota: string): string => {
    const limit = limits.find(({ name }) => name === quota)?.limit;
    return limit == null ? "any number of" : formatNumber(limit);
  };
  return `For ${amount("connections")} connections and ${amount("publishes_per_second")} messages a second.`;
}

/** Nobody should get a plan that costs money by overlooking the field. */
export function proposedPlan(plans: readonly Plan[]): string {
  return (plans.find(({ slug }) => slug === "free") ?? plans[0])?.slug ?? "";
}
