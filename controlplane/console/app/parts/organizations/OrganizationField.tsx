import { type ReactNode, useId } from "react";
import type { Binding } from "../../ui/draft";
import type { FieldProps } from "../../ui/Field";
import { TextField } from "../../ui/fields";
import { OrganizationSuggestions } from "./OrganizationSuggestions";

/** The slug or the id of an organization, with suggestions. */
export function OrganizationField(props: FieldProps & Binding<string> & { disabled?: boolean }): ReactNode {
  const suggestions = useId();
  return (
    <>
      <TextField {...props} list={suggestions} isMono />
      <OrganizationSuggestions id={suggestions} typed={props.value} />
    </>
  );
}
