import { type ComponentProps, type ReactNode, useId } from "react";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { type Choice, TextField } from "../../ui/fields";
import { useSettled } from "../../ui/settled";

const SUGGESTIONS_MAX = 10;

export const QOS_CHOICES: readonly Choice<string>[] = [
  { value: "0", label: "0: at most once" },
  { value: "1", label: "1: at least once" },
  { value: "2", label: "2: exactly once" },
];

type TextFieldProps = ComponentProps<typeof TextField>;

export function SuggestingField({
  suggestions,
  ...field
}: TextFieldProps & { suggestions: readonly string[] }): ReactNode {
  const id = useId();
  return (
    <>
      <TextField isMono list={id} {...field} />
      <datalist id={id}>
        {suggestions.map((suggestion) => (
          <option key={suggestion} value={suggestion} />
        ))}
      </datalist>
    </>
  );
}

/** A client identifier, with the clients that begin with what is typed as suggestions. */
export function ClientIdField(field: TextFieldProps): ReactNode {
  const tenant = useTenant();
  const prefix = useSettled(field.value);
  const read = useRead(
    ["listClients", tenant.id, { suggestionsFor: prefix }],
    async (api, signal) => {
      const options = { prefix: prefix || undefined, limit: SUGGESTIONS_MAX, signal };
      return (await api.listClients(tenant.id, options).page()).data.map((client) => client.client_id);
    },
    { keepsFormer: true },
  );
  return <SuggestingField {...field} suggestions={read.data ?? []} />;
}
