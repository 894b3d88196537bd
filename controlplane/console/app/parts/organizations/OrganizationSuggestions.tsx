import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { visible } from "../../format/text";
import { useSettled } from "../../ui/settled";

const SUGGESTIONS_MAX = 10;

/** Offers the organizations that match what is typed into the input whose `list` is `id`. */
export function OrganizationSuggestions({ id, typed }: { id: string; typed: string }): ReactNode {
  const options = { q: useSettled(typed.trim()) || undefined, limit: SUGGESTIONS_MAX };
  const read = useRead(
    ["listOrganizations", "suggestions", options],
    (api, signal) => api.listOrganizations({ ...options, signal }).page(),
    { keepsFormer: true, enabled: useHasScope("organizations:read") },
  );
  return (
    <datalist id={id}>
      {read.data?.data.map(({ slug, name }) => (
        <option key={slug} value={slug} label={visible(name)} />
      ))}
    </datalist>
  );
}
