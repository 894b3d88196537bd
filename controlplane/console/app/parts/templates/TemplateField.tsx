import type { ReactNode } from "react";
import { type Read, useRead } from "../../api/read";
import type { Binding } from "../../ui/draft";
import { SelectField } from "../../ui/fields";

/** An organization has few templates. Without an organization, nothing is read. */
export function useTemplateNames(organization: string | undefined): Read<string[]> {
  return useRead(
    ["listTemplates", organization, "names"],
    async (api, signal) => (await api.listTemplates(organization ?? "", { signal }).toArray()).map(({ name }) => name),
    { enabled: organization !== undefined },
  );
}

/** Its value is empty for no template. */
export function TemplateField({ names, ...binding }: Binding<string> & { names: readonly string[] }): ReactNode {
  return (
    <SelectField
      label="Template"
      hint="The tenant gets the template's settings, policies and integrations, and follows its changes."
      choices={[{ value: "", label: "No template" }, ...names.map((name) => ({ value: name, label: name }))]}
      {...binding}
    />
  );
}
