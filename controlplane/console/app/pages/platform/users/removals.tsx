import type { ReactNode } from "react";
import type { User } from "tessera-sdk";
import { useIsCaller } from "../../../parts/people/isCaller";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Notice } from "../../../ui/Notice";

export function ResetTwoFactorButton({ user }: { user: User }): ReactNode {
  return (
    <ConfirmButton
      label="Reset two-factor"
      title="Reset two-factor authentication?"
      name={user.email}
      needs="users:write"
      send={(api) => api.resetSecondFactor(user.id)}
      done="Two-factor authentication reset."
    >
      <p>
        The user is signed out everywhere and notified, and can then sign in without a code. Their organizations see
        this in their audit logs.
      </p>
      <Notice tone="warn">Verify who is asking first. An email from their address is not enough.</Notice>
    </ConfirmButton>
  );
}

export function DeleteUserButton({ user, onDone }: { user: User; onDone: () => void }): ReactNode {
  const isCaller = useIsCaller(user.id);
  return (
    <ConfirmButton
      label="Delete user"
      title="Delete this user?"
      name={user.email}
      needs="users:write"
      send={(api) => api.deleteUser(user.id)}
      done="User deleted."
      onDone={onDone}
    >
      <p>
        Their memberships, sessions and invitations are deleted. The API keys that they created and their entries in
        audit logs stay.
      </p>
      <p>The email can be used for a new account. To prevent that, block the user instead.</p>
      {isCaller && <Notice tone="warn">This is your own account.</Notice>}
    </ConfirmButton>
  );
}
