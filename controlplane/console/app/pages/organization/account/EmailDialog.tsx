import { type ReactNode, useState } from "react";
import type { Me } from "tessera-sdk";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { CodeField } from "../../../parts/second-factor/CodeField";
import { Button } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Dialog } from "../../../ui/Modal";
import { Notice } from "../../../ui/Notice";

export function EmailDialog({ user, onClose }: { user: Me; onClose: () => void }): ReactNode {
  const [sentTo, setSentTo] = useState<string>();
  const lacksMail = useSignInOptions().data?.mail === false;
  if (sentTo) {
    return (
      <Dialog title="Check your email" onClose={onClose}>
        <p className="text-muted wrap-anywhere">
          We sent a confirmation link to {sentTo}. It expires in one hour. Until you confirm, you sign in with{" "}
          {user.email}.
        </p>
        <Button autoFocus variant="primary" onClick={onClose}>
          Done
        </Button>
      </Dialog>
    );
  }
  return (
    <Dialog title="Change your email address" onClose={onClose}>
      {lacksMail ? (
        <Notice>Email is not configured, so a new address cannot be confirmed.</Notice>
      ) : (
        <EmailForm user={user} onSent={setSentTo} />
      )}
    </Dialog>
  );
}

function EmailForm({ user, onSent }: { user: Me; onSent: (email: string) => void }): ReactNode {
  const [draft, bind] = useDraft({ email: "", current_password: "", second_factor_code: "" });
  const body = {
    email: draft.email,
    current_password: draft.current_password || undefined,
    second_factor_code: draft.second_factor_code || undefined,
  };
  return (
    <Form
      submit="Send confirmation link"
      send={(api) => api.requestEmailChange(body)}
      onDone={({ data }) => onSent(data.email)}
      isForBrowser
    >
      <TextField
        label="New email address"
        type="email"
        hint="Invitations and links that were sent to your current address will stop working."
        {...bind("email")}
      />
      {user.has_password && (
        <TextField
          label="Current password"
          type="password"
          autoComplete="current-password"
          {...bind("current_password")}
        />
      )}
      {user.has_second_factor && <CodeField {...bind("second_factor_code")} />}
    </Form>
  );
}
