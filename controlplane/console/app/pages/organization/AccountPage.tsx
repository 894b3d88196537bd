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
    <Page title="Account" description="Who you are, how you sign in, and where you are signed in.">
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
      description="If you are the last owner of an organization, first appoint another or delete it."
    >
      <Toolbar>
        <ConfirmButton
          label="Delete account"
          title="Delete your account?"
          name={user.email}
          send={(api) => api.deleteMe()}
          done="Your account is deleted."
          onDone={leave}
        >
          <p>You leave all of your organizations, and can no longer sign in.</p>
          <p>Their tenants stay, and so do the API keys that you have created and your entries in audit logs.</p>
        </ConfirmButton>
      </Toolbar>
    </Section>
  );
}
