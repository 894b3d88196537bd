import type { ReactNode } from "react";
import type { Binding } from "../../ui/draft";
import { TextField } from "../../ui/fields";

export function AddressField(props: Binding<string>): ReactNode {
  return <TextField label="Email address" type="email" autoComplete="username" autoFocus {...props} />;
}

export function PasswordField(props: Binding<string> & { autoFocus?: boolean }): ReactNode {
  return <TextField label="Password" type="password" autoComplete="current-password" {...props} />;
}

export function NewPasswordField(props: Binding<string> & { autoFocus?: boolean }): ReactNode {
  return (
    <TextField
      label="New password"
      hint="Use 12 to 128 characters, such as a few words."
      type="password"
      autoComplete="new-password"
      {...props}
    />
  );
}
