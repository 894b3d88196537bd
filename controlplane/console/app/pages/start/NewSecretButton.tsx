import type { ReactNode } from "react";
import type { Credential, CredentialWithSecret, Tessera } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { WriteButton } from "../../ui/WriteButton";

const LABEL = "Create new secret";

interface Props {
  credential: Credential;
  onSecret: (credential: CredentialWithSecret) => void;
}

/** Rotates the device's credential. It asks first if that revokes a secret. */
export function NewSecretButton({ credential: { username, secrets }, onSecret }: Props): ReactNode {
  const tenant = useTenant().id;
  const rotation = {
    needs: "credentials:write",
    send: async (api: Tessera): Promise<CredentialWithSecret> =>
      (await api.rotateCredentialByQuery(tenant, username, APPLIED)).data,
    done: "New secret added to the code.",
    onDone: onSecret,
  };
  if (secrets.length < 2)
    return (
      <WriteButton isSmall {...rotation}>
        {LABEL}
      </WriteButton>
    );
  return (
    <ConfirmButton isSmall variant="secondary" label={LABEL} title="Revoke the older secret?" {...rotation}>
      This device already has two secrets. A new one revokes the older of them, and a device that still uses it can no
      longer connect.
    </ConfirmButton>
  );
}
