import { type ReactNode, useState } from "react";
import type { Quota } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { amountAdvice, formatAmount } from "../../parts/limits/amounts";
import { useRegistry } from "../../parts/limits/registry";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox, TextField } from "../../ui/fields";
import { draftOf, patchOf } from "./override";

export function OverrideForm({ quota, etag, onDone }: { quota: Quota; etag: string; onDone: () => void }): ReactNode {
  const { id } = useTenant();
  const [ifMatch] = useState(etag);
  const [draft, bind] = useDraft(draftOf(quota));
  const maximum = useRegistry().data?.limits.get(quota.name)?.maximum;
  const bound = maximum === undefined ? "" : ` The maximum is ${formatAmount(maximum, quota.unit)}.`;
  // Only a limit that nodes measure can be observed, and exactly those have a peak.
  const isObservable = quota.peak != null && !draft.isUnlimited;
  return (
    <Form
      submit="Save override"
      needs="quotas:write"
      send={(api) => api.patchQuotas(id, patchOf(quota, draft, Date.now()), { ...APPLIED, ifMatch })}
      done="Override saved."
      onDone={onDone}
    >
      <div className="flex flex-col gap-2">
        <TextField
          label="New limit"
          hint={amountAdvice(quota.unit) + bound}
          disabled={draft.isUnlimited}
          {...bind("limit")}
          pointer={`/quotas/${quota.name}/limit`}
        />
        <Checkbox label="Unlimited" {...bind("isUnlimited")} />
        {isObservable && (
          <Checkbox
            label="Monitor only"
            hint="Count usage over this limit without enforcing it or the plan's limit."
            {...bind("observe")}
            pointer={`/quotas/${quota.name}/observe`}
          />
        )}
      </div>
      <TextField label="Reason" hint="Visible to the customer." isOptional maxLength={256} {...bind("reason")} />
      <TextField
        label="Expires"
        hint="The plan's limit applies again after this time."
        type="datetime-local"
        isOptional
        {...bind("endsAt")}
        pointer={`/quotas/${quota.name}/ends_after_seconds`}
      />
    </Form>
  );
}
