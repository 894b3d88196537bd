import type { ReactNode } from "react";
import { TextField } from "../ui/fields";
import { NAME_LENGTH_MAX } from "./objectNames";

export function NameField(props: { value: string; onChange: (name: string) => void }): ReactNode {
  return (
    <TextField
      label="Name"
      hint="Lowercase letters, digits and hyphens."
      pointer="/name"
      isMono
      maxLength={NAME_LENGTH_MAX}
      {...props}
    />
  );
}
