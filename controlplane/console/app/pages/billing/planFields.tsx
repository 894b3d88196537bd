import type { ReactNode } from "react";
import type { PlanLimit } from "tessera-sdk";
import { formatAmount } from "../../parts/limits/amounts";
import { useRegistry } from "../../parts/limits/registry";
import { titleOfLimit } from "../../parts/limits/titles";
import type { Binding } from "../../ui/draft";
import { TextField } from "../../ui/fields";
import { Prose } from "../../ui/Prose";
import { BASE_PRICE, CURRENCY, limitPointer, pricePointer } from "./planDraft";
import { PRICED_ITEMS } from "./prices";

type Bind = (pointer: string) => Binding<string>;

const GRID = "grid gap-4 sm:grid-cols-3";

export function PriceFields({ bind }: { bind: Bind }): ReactNode {
  return (
    <div className="flex flex-col gap-4">
      <div className={GRID}>
        <TextField
          label="Base price"
          hint="Charged for each month with usage. The first month is prorated."
          placeholder="Free"
          required={false}
          {...bind(BASE_PRICE)}
        />
        <TextField
          label="Currency"
          hint="For example, EUR. The currency cannot be changed later."
          maxLength={3}
          {...bind(CURRENCY)}
        />
      </div>
      {PRICED_ITEMS.map((item) => (
        <fieldset key={item.name} aria-label={item.title} className={GRID}>
          <TextField
            label={`Price of ${item.title.toLowerCase()}`}
            placeholder="Free"
            required={false}
            {...bind(pricePointer(item, "price"))}
          />
          <TextField label={`Billing unit (${item.unit[1]})`} {...bind(pricePointer(item, "per"))} />
          <TextField
            label={`Included ${item.unit[1]} per month`}
            placeholder="None"
            required={false}
            {...bind(pricePointer(item, "included"))}
          />
        </fieldset>
      ))}
    </div>
  );
}

export function LimitFields({ limits, bind }: { limits: readonly PlanLimit[]; bind: Bind }): ReactNode {
  const rules = useRegistry().data?.limits;
  return (
    <div className={GRID}>
      {limits.map(({ name, unit }) => {
        const { description = "", maximum } = rules?.get(name) ?? {};
        const bound = maximum === undefined ? `In ${unit}.` : `At most ${formatAmount(maximum, unit)}.`;
        return (
          <TextField
            key={name}
            label={titleOfLimit(name)}
            hint={<Prose text={`${description} ${bound}`} />}
            placeholder="Unlimited"
            required={false}
            {...bind(limitPointer(name))}
          />
        );
      })}
    </div>
  );
}
