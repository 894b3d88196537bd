import type { ReactNode } from "react";
import { LabelsField } from "../../../parts/labels/LabelsField";
import type { LabelRow } from "../../../parts/labels/labels";
import type { Binding } from "../../../ui/draft";
import type { FieldProps } from "../../../ui/Field";
import { FileTextArea } from "../../../ui/FileTextArea";
import { Checkbox, TextField } from "../../../ui/fields";

type Props<V> = Omit<Binding<V>, "pointer">;

export function ShortSecretField(props: Props<boolean>): ReactNode {
  return (
    <Checkbox label="Make the secret short" hint="It has 32 characters, for devices with little room." {...props} />
  );
}

export function PasswordField(props: FieldProps & Props<string>): ReactNode {
  return <TextField type="password" autoComplete="new-password" hint="It has 8 to 128 characters." {...props} />;
}

export function CertificateField(props: FieldProps & Props<string> & { label: string }): ReactNode {
  return (
    <FileTextArea
      rows={3}
      hint="In PEM form, or its SHA-256 fingerprint. A private key in the same text is not sent."
      {...props}
    />
  );
}

export function CredentialLabelsField(props: Props<LabelRow[]>): ReactNode {
  return <LabelsField hint="They help you to find credentials, and do not affect devices." {...props} />;
}
