import { type ReactNode, useState } from "react";
import type { SignUpSettings, Versioned } from "tessera-sdk";
import { linesOf } from "../../../format/text";
import { amountIn } from "../../../parts/limits/amounts";
import { usePlans } from "../../../parts/limits/reads";
import { PlanSummary } from "../../../parts/tenants/PlanSummary";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { Checkbox, SelectField, TextArea, TextField } from "../../../ui/fields";
import { PlansField } from "../PlansField";

export function SignUpForm({ stored }: { stored: Versioned<SignUpSettings> }): ReactNode {
  const { enabled, plan, other_plans = [], mail_domains, sign_ups_per_day } = stored.data;
  const [ifMatch, setIfMatch] = useState(stored.etag);
  const [draft, bind] = useDraft({
    enabled,
    plan,
    other_plans,
    mail_domains: mail_domains.join("\n"),
    sign_ups_per_day: String(sign_ups_per_day),
  });
  const all = usePlans().data;
  const chosen = all?.find(({ slug }) => slug === draft.plan);
  const plans = all?.map(({ slug }) => slug) ?? [plan];
  const body = (): Omit<SignUpSettings, "revision"> => ({
    ...draft,
    mail_domains: linesOf(draft.mail_domains.toLowerCase()),
    sign_ups_per_day: amountIn(draft.sign_ups_per_day, "sign-ups", "/sign_ups_per_day"),
  });
  return (
    <Form
      submit="Save"
      needs="users:write"
      send={(api) => api.putSignUpSettings(body(), { ifMatch })}
      done="Sign-up settings saved."
      onDone={({ etag }) => setIfMatch(etag)}
    >
      <Checkbox
        label="Allow sign-ups"
        hint="Requires email, or an identity provider available to everyone."
        {...bind("enabled")}
      />
      <div className="grid gap-4 sm:grid-cols-2">
        <SelectField
          label="Plan"
          hint={<>The default for new organizations. {chosen && <PlanSummary plan={chosen} />}</>}
          choices={plans.map((slug) => ({ value: slug, label: slug }))}
          {...bind("plan")}
        />
        <TextField
          label="Daily sign-up limit"
          hint="The maximum in any 24 hours."
          inputMode="numeric"
          {...bind("sign_ups_per_day")}
        />
      </div>
      <PlansField label="Also available to new organizations" except={draft.plan} {...bind("other_plans")} />
      <TextArea
        label="Allowed email domains"
        isOptional
        hint="One per line. Subdomains are not included. Leave empty to allow all domains."
        placeholder="example.com"
        rows={3}
        isMono
        {...bind("mail_domains")}
      />
    </Form>
  );
}
