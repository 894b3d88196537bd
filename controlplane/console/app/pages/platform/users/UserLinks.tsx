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
      title="Links into this account"
      description="A link works once, within an hour, and opens the account to whoever has it. Give a reset link only to this user. Activity through a sign-in link is logged as yours, and customers see it as staff access."
    >
      <Toolbar>
        <WriteButton
          needs="users:write"
          send={(api) => api.createPasswordResetLink(user.id)}
          onDone={({ data }) => setMade({ url: data.url, what: "the password reset link" })}
        >
          Make a password reset link
        </WriteButton>
        <WriteButton
          needs="users:write"
          send={(api) => api.createSignInLink(user.id)}
          onDone={({ data }) => setMade({ url: data.url, what: "the sign-in link" })}
        >
          Make a sign-in link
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
