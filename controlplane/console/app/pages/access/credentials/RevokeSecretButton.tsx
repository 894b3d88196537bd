import type { ReactNode } from "react";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Mono } from "../../../ui/Mono";

interface Props {
  username: string;
  keyId: string;
  /** The credential has no other secret, password or certificate. */
  isLast: boolean;
}

export function RevokeSecretButton({ username, keyId, isLast }: Props): ReactNode {
  const tenant = useTenant();
  return (
    <ConfirmButton
      label="Revoke"
      title="Revoke this secret?"
      name={isLast ? username : undefined}
      isSmall
      needs="credentials:write"
      send={(api) => api.revokeCredentialSecretByQuery(tenant.id, username, keyId, APPLIED)}
      done="Secret revoked."
    >
      <p>
        Devices that use the secret with key ID <Mono text={keyId} wraps /> are disconnected immediately. This cannot be
        undone.
      </p>
      <p>
        {isLast
          ? "This is the only secret. No device can connect with this credential until you generate a new one."
          : "Other secrets, passwords and certificates stay valid."}
      </p>
    </ConfirmButton>
  );
}
