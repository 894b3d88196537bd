import type { ReactNode } from "react";
import type { LoginWebhook, LoginWebhookPut } from "tessera-sdk";
import type { Whole } from "../../../api/json";
import { amountIn } from "../../../parts/limits/amounts";
import { choiceOf, policyMembers } from "../../../parts/policy/choice";
import { PolicyField } from "../../../parts/policy/PolicyField";
import { useDraft } from "../../../ui/draft";
import { TextField } from "../../../ui/fields";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";

export const DEFAULT_CACHE_SECONDS = 60;

export function LoginWebhookEditor(props: EditorProps<LoginWebhook>): ReactNode {
  const former = props.former?.data;
  const [draft, bind] = useDraft({
    url: former?.url ?? "",
    cache_seconds: String(former?.cache_seconds ?? DEFAULT_CACHE_SECONDS),
    policy: choiceOf(former),
  });
  const request = (): Whole<LoginWebhookPut> => ({
    url: draft.url,
    cache_seconds: amountIn(draft.cache_seconds, "seconds", "/cache_seconds"),
    ...policyMembers(draft.policy),
  });
  return (
    <ObjectForm {...props} put={(api, tenant, name, options) => api.putLoginWebhook(tenant, name, request(), options)}>
      <TextField
        label="URL"
        hint="Receives the username and password of each device that has no credential."
        type="url"
        isMono
        placeholder="https://example.com/logins"
        {...bind("url")}
      />
      <TextField
        label="Cache duration (seconds)"
        hint="How long a successful login is remembered before your service is called again."
        inputMode="numeric"
        {...bind("cache_seconds")}
      />
      <PolicyField {...bind("policy")} />
    </ObjectForm>
  );
}
