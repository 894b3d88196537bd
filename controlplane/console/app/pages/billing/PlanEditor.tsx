import { type ReactNode, useState } from "react";
import type { Plan, Tessera } from "tessera-sdk";
import { InvalidField, unlessMissing } from "../../api/failure";
import { useRead } from "../../api/read";
import { usePlans, usePlanVersions } from "../../parts/limits/reads";
import type { Binding } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox, SelectField, TextField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Section } from "../../ui/Page";
import { ExampleBill } from "./ExampleBill";
import { changeOf, textsOf } from "./planDraft";
import { LimitFields, PriceFields } from "./planFields";

/** Every installation has this plan. */
const FIRST_TEMPLATE = "free";

interface Props {
  /** The plan that gets a new version. Without it, a new plan is made. */
  plan: string | undefined;
  onSaved: (plan: string) => void;
  onClose: () => void;
}

export function PlanEditor({ plan, onSaved, onClose }: Props): ReactNode {
  const [template, setTemplate] = useState(FIRST_TEMPLATE);
  const [name, setName] = useState("");
  const plans = usePlans().data ?? [];
  const versions = usePlanVersions(plan ?? template);
  // No route names the installation's currency, but each invoice has it.
  const currency = useRead(
    ["listPlatformInvoices", "currency"],
    async (api, signal) => (await api.listPlatformInvoices({ limit: 1, signal }).page()).data[0]?.currency ?? "",
  );
  return (
    <Panel title={plan ? `New version of ${plan}` : "New plan"} isWide onClose={onClose}>
      {plan === undefined && (
        <SelectField
          label="Copy from"
          className="max-w-64"
          choices={plans.map(({ slug }) => ({ value: slug, label: slug }))}
          value={template}
          onChange={setTemplate}
        />
      )}
      <Loaded read={versions}>
        {([newest]) =>
          newest && (
            <PlanForm
              key={newest.slug}
              origin={newest}
              currency={currency.data ?? ""}
              newName={plan === undefined ? { value: name, onChange: setName, pointer: "/plan" } : undefined}
              {...{ onSaved, onClose }}
            />
          )
        }
      </Loaded>
    </Panel>
  );
}

interface FormProps extends Omit<Props, "plan"> {
  /** The fields begin with its values. */
  origin: Plan;
  currency: string;
  /** The name of a new plan. */
  newName: Binding<string> | undefined;
}

function PlanForm({ origin, currency, newName, onSaved, onClose }: FormProps): ReactNode {
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [hasPrices, setHasPrices] = useState(origin.prices != null);
  const texts = { ...textsOf(origin, currency), ...typed };
  const bind = (pointer: string): Binding<string> => ({
    pointer,
    value: texts[pointer] ?? "",
    onChange: (text) => setTyped((former) => ({ ...former, [pointer]: text })),
  });
  const slug = newName?.value ?? origin.slug;
  return (
    <Form
      submit={newName ? "Create plan" : "Create version"}
      hasStickyButtons
      check={(api) => newName && checkIsFree(api, slug)}
      send={(api) => api.createPlanVersion(slug, changeOf(origin, texts, hasPrices, newName !== undefined))}
      done={newName ? "Plan created." : "Version saved. It applies to new tenants only."}
      onDone={() => onSaved(slug)}
      onCancel={onClose}
    >
      {newName && (
        <div className="max-w-64">
          <TextField label="Name" hint="Lowercase letters, digits and hyphens." isMono maxLength={63} {...newName} />
        </div>
      )}
      <Section title="Prices">
        <Checkbox label="Charge for this plan" value={hasPrices} onChange={setHasPrices} />
        {hasPrices && <PriceFields bind={bind} />}
        {hasPrices && <ExampleBill texts={texts} />}
      </Section>
      <Section
        title="Limits"
        description="Leave a field empty for unlimited. Add a unit to sizes and durations, such as 10 MiB or 7 d."
      >
        <LimitFields limits={origin.limits} bind={bind} />
      </Section>
    </Form>
  );
}

/** The API would add a version to a plan that has the name. */
async function checkIsFree(api: Tessera, slug: string): Promise<void> {
  if (await unlessMissing(api.getPlan(slug))) throw new InvalidField("/plan", "A plan with this name already exists.");
}
