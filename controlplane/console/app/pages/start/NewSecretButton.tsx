import type { ReactNode } from "react";
import type { CredentialWithSecret } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import type { ButtonLook } from "../../ui/Button";
import { WriteButton } from "../../ui/WriteButton";

interface Props extends ButtonLook {
  name: string;
  onSecret: (credential: CredentialWithSecret) => void;
  children?: ReactNode;
}

/** Rotates the device's credential. The secret before stays valid until the next rotation. */
export function NewSecretButton({ name, onSecret, children = "Create a new secret", ...look }: Props): ReactNode {
  const tenant = useTenant().id;
  return (
    <WriteButton
      {...look}
      isSmall
      needs="credentials:write"
      send={(api) => api.rotateCredentialByQuery(tenant, name, APPLIED)}
      done="The code has a new secret."
      onDone={({ data }) => onSecret(data)}
    >
      {children}
    </WriteButton>
  );
}
