import { type ReactNode, useState } from "react";
import type { User } from "tessera-sdk";
import { Button } from "../../../ui/Button";
import { Dialog } from "../../../ui/Modal";
import { Section, Toolbar } from "../../../ui/Page";
import { SecretOnce } from "../../../ui/SecretOnce";
import { WriteButton } from "../../../ui/WriteButton";

/** The ways to let a user in without email. */
export function UserLinks({ user }: { user: User }): ReactNode {
  const [made, setMade] = useState<{ url: string; what: string }>();
  return (
    <Section
      title="Account access links"
      description="Links work once, expire in 1 hour, and give anyone who has them access to this account. Share a reset link only with this user. Activity through a sign-in link is logged as yours, and customers see it as staff access."
    >
      <Toolbar>
        <WriteButton
          needs="users:write"
          send={(api) => api.createPasswordResetLink(user.id)}
          onDone={({ data }) => setMade({ url: data.url, what: "the password reset link" })}
        >
          Create password reset link
        </WriteButton>
        <WriteButton
          needs="users:write"
          send={(api) => api.createSignInLink(user.id)}
          onDone={({ data }) => setMade({ url: data.url, what: "the sign-in link" })}
        >
          Create sign-in link
        </WriteButton>
      </Toolbar>
      {made && (
        <Dialog title={`Link for ${user.email}`} onClose={() => setMade(undefined)}>
          <SecretOnce secret={made.url} what={made.what} />
          <Button variant="primary" className="w-fit" onClick={() => setMade(undefined)}>
            Done
          </Button>
        </Dialog>
      )}
    </Section>
  );
}
