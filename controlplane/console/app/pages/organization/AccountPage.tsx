import { useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Me } from "tessera-sdk";
import { changeCaller } from "../../api/caller";
import { useCaller } from "../../api/context";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Page, Section, Toolbar } from "../../ui/Page";
import { Identities } from "./account/Identities";
import { KeyAccount } from "./account/KeyAccount";
import { Memberships } from "./account/Memberships";
import { Profile } from "./account/Profile";
import { TwoFactor } from "./account/TwoFactor";
import { UserSessions } from "./account/UserSessions";

export function AccountPage(): ReactNode {
  const caller = useCaller();
  if (caller.kind === "key") return <KeyAccount apiKey={caller.key} />;
  const { user } = caller;
  return (
    <Page title="Account" description="Manage your profile, sign-in methods and sessions.">
      <div className="flex max-w-3xl flex-col gap-8">
        <Profile user={user} />
        <TwoFactor user={user} />
        <Memberships user={user} />
        <Identities user={user} />
        <UserSessions user={user} />
        <AccountDeletion user={user} />
      </div>
    </Page>
  );
}

function AccountDeletion({ user }: { user: Me }): ReactNode {
  const navigate = useNavigate();
  const leave = async (): Promise<void> => {
    await changeCaller();
    await navigate({ to: "/login", replace: true });
  };
  return (
    <Section
      title="Delete"
      description="If you are an organization's only owner, transfer ownership or delete it first."
    >
      <Toolbar>
        <ConfirmButton
          label="Delete account"
          title="Delete your account?"
          name={user.email}
          send={(api) => api.deleteMe()}
          done="Account deleted."
          onDone={leave}
        >
          <p>You will be removed from all organizations and can no longer sign in.</p>
          <p>Tenants, API keys you created and audit log entries are kept.</p>
        </ConfirmButton>
      </Toolbar>
    </Section>
  );
}
