import type { ReactNode } from "react";
import type { Plan } from "tessera-sdk";
import { monthlyPriceOf, sizeOfPlan, usagePricesOf } from "./plans";

/** What a plan costs and grants. It stands wherever a plan is chosen. */
export function PlanSummary({ plan }: { plan: Plan }): ReactNode {
  return (
    <>
      <span className="font-medium text-ink">{monthlyPriceOf(plan)}.</span> {sizeOfPlan(plan)}
      {usagePricesOf(plan).map((line) => (
        <span key={line} className="block">
          {line}
        </span>
      ))}
    </>
  );
}
