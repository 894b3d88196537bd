import { type ReactNode, useState } from "react";
import type { Me } from "tessera-sdk";
import { InvalidField } from "../../../api/failure";
import { searchLink, useSearchParam } from "../../../api/search";
import { visible } from "../../../format/text";
import { titleOfRole } from "../../../parts/people/roles";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { ButtonLink } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { Fact, Facts } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Loaded } from "../../../ui/Loaded";
import { Dialog } from "../../../ui/Modal";
import { Notice } from "../../../ui/Notice";
import { Card, Toolbar } from "../../../ui/Page";
import { EmailDialog } from "./EmailDialog";

export function Profile({ user }: { user: Me }): ReactNode {
  const [edited, setEdited] = useSearchParam("edit");
  const close = (): void => setEdited(undefined);
  return (
    <Card className="flex flex-col gap-4">
      <Facts>
        <Fact name="Name">{visible(user.name)}</Fact>
        <Fact name="Email">{user.email}</Fact>
        {user.platform_role && <Fact name="Role">{titleOfRole(user.platform_role)}</Fact>}
      </Facts>
      <Toolbar>
        <ButtonLink link={searchLink({ edit: "name" })}>Change name</ButtonLink>
        <ButtonLink link={searchLink({ edit: "email" })}>Change email</ButtonLink>
        <ButtonLink link={searchLink({ edit: "password" })}>
          {user.has_password ? "Change password" : "Set password"}
        </ButtonLink>
      </Toolbar>
      {edited === "email" && <EmailDialog user={user} onClose={close} />}
      {edited === "name" && <NameDialog user={user} onClose={close} />}
      {edited === "password" && user.has_password && <PasswordDialog user={user} onClose={close} />}
      {edited === "password" && !user.has_password && <FirstPasswordDialog user={user} onClose={close} />}
    </Card>
  );
}

interface Props {
  user: Me;
  onClose: () => void;
}

function NameDialog({ user, onClose }: Props): ReactNode {
  const [draft, bind] = useDraft({ name: user.name });
  return (
    <Dialog title="Change your name" onClose={onClose}>
      <Form
        submit="Save"
        isForBrowser
        send={(api) => api.updateMe({ name: draft.name.trim() })}
        done="Name updated."
        onDone={onClose}
      >
        <TextField
          label="Name"
          hint="Visible to members of your organizations."
          autoComplete="name"
          {...bind("name")}
        />
      </Form>
    </Dialog>
  );
}

function PasswordDialog({ user, onClose }: Props): ReactNode {
  const [draft, bind] = useDraft({ current_password: "", password: "" });
  const [repeated, setRepeated] = useState("");
  const check = (): void => {
    if (repeated !== draft.password) throw new InvalidField("/repeated", "Passwords do not match.");
  };
  const fresh = { type: "password", autoComplete: "new-password" };
  return (
    <Dialog title="Change your password" onClose={onClose}>
      <Form
        submit="Change password"
        isForBrowser
        check={check}
        send={(api) => api.updateMe(draft)}
        done="Password changed. Your other sessions were signed out."
        onDone={onClose}
      >
        <TextField
          label="Current password"
          type="password"
          autoComplete="current-password"
          {...bind("current_password")}
        />
        <TextField
          label="New password"
          hint="At least 12 characters. You will be signed out everywhere else."
          {...fresh}
          {...bind("password")}
        />
        <TextField
          label="Confirm new password"
          pointer="/repeated"
          {...fresh}
          value={repeated}
          onChange={setRepeated}
        />
        {/* A password manager stores the password under this name. */}
        <input hidden readOnly autoComplete="username" value={user.email} />
      </Form>
    </Dialog>
  );
}

/** A user who came through an identity provider has no current password to give, and needs a reset link. */
function FirstPasswordDialog({ user: { email }, onClose }: Props): ReactNode {
  return (
    <Dialog title="Set password" onClose={onClose}>
      <Loaded read={useSignInOptions()}>
        {({ mail }) =>
          mail ? (
            <Form
              submit="Email me a link"
              isForBrowser
              send={(api) => api.requestPasswordReset({ email })}
              done="Link sent. It expires in 1 hour."
              onDone={onClose}
            >
              <p className="text-muted wrap-anywhere">We will send a link to {email} so you can set a password.</p>
            </Form>
          ) : (
            <Notice>Email is not configured. Contact support for a password reset link.</Notice>
          )
        }
      </Loaded>
    </Dialog>
  );
}
