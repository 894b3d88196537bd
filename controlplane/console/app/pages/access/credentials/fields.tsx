import type { ReactNode } from "react";
import { LabelsField } from "../../../parts/labels/LabelsField";
import type { LabelRow } from "../../../parts/labels/labels";
import type { Binding } from "../../../ui/draft";
import type { FieldProps } from "../../../ui/Field";
import { FileTextArea } from "../../../ui/FileTextArea";
import { Checkbox, TextField } from "../../../ui/fields";

type Props<V> = Omit<Binding<V>, "pointer">;

export function ShortSecretField(props: Props<boolean>): ReactNode {
  return <Checkbox label="Use short secret" hint="32 characters, for devices that limit password length." {...props} />;
}

export function PasswordField(props: FieldProps & Props<string>): ReactNode {
  return <TextField type="password" autoComplete="new-password" hint="8 to 128 characters." {...props} />;
}

export function CertificateField(props: FieldProps & Props<string> & { label: string }): ReactNode {
  return (
    <FileTextArea
      rows={3}
      hint="PEM format or a SHA-256 fingerprint. Any private key in the text is removed before upload."
      {...props}
    />
  );
}

export function CredentialLabelsField(props: Props<LabelRow[]>): ReactNode {
  return (
    <LabelsField
      hint="Use labels to find credentials, and as {label.NAME} in a policy. Changing such a label drops the queued messages of its former topics."
      {...props}
    />
  );
}
