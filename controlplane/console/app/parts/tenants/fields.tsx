import type { ReactNode } from "react";
import type { Plan } from "tessera-sdk";
import type { Binding } from "../../ui/draft";
import { RadioField, TextField } from "../../ui/fields";
import { PlanSummary } from "./PlanSummary";
import { firstMonthOf } from "./plans";
import { SLUG_RULE } from "./slug";

export function TenantNameField(binding: Binding<string> & { autoFocus?: boolean }): ReactNode {
  return (
    <TextField
      label="Name"
      hint={`Prefixes your devices' usernames and cannot be changed. ${SLUG_RULE}`}
      placeholder="acme-production"
      maxLength={63}
      isMono
      {...binding}
    />
  );
}

export function PlanField({
  plans,
  label = "Plan",
  ...binding
}: Binding<string> & { plans: readonly Plan[]; label?: string }): ReactNode {
  const choices = plans.map((plan) => ({ value: plan.slug, label: plan.slug, hint: <PlanSummary plan={plan} /> }));
  return <RadioField label={label} choices={choices} {...binding} />;
}

/** The plan of a new tenant, with what its first month costs. */
export function FirstPlanField(props: Binding<string> & { plans: readonly Plan[] }): ReactNode {
  const firstMonth = firstMonthOf(props.plans.find(({ slug }) => slug === props.value) ?? {}, Date.now());
  return (
    <>
      <PlanField {...props} />
      {firstMonth && <p className="text-muted">{firstMonth}</p>}
    </>
  );
}
