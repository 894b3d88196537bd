import type { ReactNode } from "react";
import { usePlans } from "../../parts/limits/reads";
import { PlanSummary } from "../../parts/tenants/PlanSummary";
import type { Binding } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { Checkbox } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";

interface Props extends Binding<string[]> {
  label: string;
  /** A plan that is not offered. */
  except?: string;
}

export function PlansField({ label, except, value, onChange, pointer }: Props): ReactNode {
  return (
    <FieldGroup label={label} pointer={pointer}>
      <Loaded read={usePlans()}>
        {(plans) =>
          plans
            .filter(({ slug }) => slug !== except)
            .map((plan) => (
              <Checkbox
                key={plan.slug}
                label={plan.slug}
                hint={<PlanSummary plan={plan} />}
                value={value.includes(plan.slug)}
                onChange={(isAllowed) =>
                  onChange(isAllowed ? [...value, plan.slug] : value.filter((slug) => slug !== plan.slug))
                }
              />
            ))
        }
      </Loaded>
    </FieldGroup>
  );
}
