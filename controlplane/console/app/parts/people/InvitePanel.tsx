import { type ReactNode, useState } from "react";
import type { Invitation, Result, Tessera } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { showToast } from "../../api/toasts";
import { formatDate } from "../../format/time";
import { Button } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox, type Choice, RadioField, TextField } from "../../ui/fields";
import { Panel } from "../../ui/Modal";
import { SecretOnce } from "../../ui/SecretOnce";

interface Props<R extends string> {
  title: string;
  needs: string;
  roles: readonly Choice<R>[];
  proposedRole: R;
  invite: (api: Tessera, body: { email: string; role: R; show_link: boolean }) => Promise<Result<Invitation>>;
  onClose: () => void;
}

export function InvitePanel<R extends string>(props: Props<R>): ReactNode {
  const { title, needs, roles, proposedRole, invite, onClose } = props;
  const [draft, bind] = useDraft({ email: "", role: proposedRole, show_link: false });
  const [invitation, setInvitation] = useState<Invitation>();
  const mayShowLink = useHasScope("users:write");
  const finish = ({ data }: Result<Invitation>): void => {
    if (data.link) {
      setInvitation(data);
    } else {
      showToast("good", `Invitation sent to ${data.email}.`);
      onClose();
    }
  };
  return (
    <Panel title={title} onClose={onClose}>
      {invitation?.link ? (
        <>
          <p className="wrap-anywhere">
            No email was sent. Share this link with {invitation.email}. Anyone with the link can use it once, until{" "}
            {formatDate(invitation.expires_at)}.
          </p>
          <SecretOnce secret={invitation.link.url} what="the link" />
          <Button variant="primary" className="w-fit" autoFocus onClick={onClose}>
            Done
          </Button>
        </>
      ) : (
        <Form submit="Invite" needs={needs} send={(api) => invite(api, draft)} onDone={finish} onCancel={onClose}>
          <TextField
            label="Email"
            type="email"
            hint="The invitation expires in 7 days and replaces any earlier one for this email."
            {...bind("email")}
          />
          <RadioField label="Role" choices={roles} {...bind("role")} />
          {mayShowLink && <Checkbox label="Show link instead of sending email" {...bind("show_link")} />}
        </Form>
      )}
    </Panel>
  );
}
