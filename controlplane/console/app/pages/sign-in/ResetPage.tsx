import { type ReactNode, useState } from "react";
import { useSignInOptions } from "../../parts/people/signInOptions";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Loaded } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";
import { Address, BackToSignIn, Entrance } from "./Entrance";
import { AddressField } from "./fields";
import { MailSent } from "./MailSent";
import { OriginNotice } from "./OriginNotice";

export function ResetPage(): ReactNode {
  const read = useSignInOptions();
  const [draft, bind] = useDraft({ email: "" });
  const [isSent, setIsSent] = useState(false);
  if (isSent) {
    return (
      <MailSent onBack={() => setIsSent(false)}>
        If <Address email={draft.email} /> has an account, we sent it a reset link. The link expires in 1 hour.
      </MailSent>
    );
  }
  return (
    <Entrance title="Reset your password" description="Get a link to choose a new password." footer={<BackToSignIn />}>
      <OriginNotice />
      <Loaded read={read}>
        {({ mail }) =>
          mail ? (
            <Form
              send={(api) => api.requestPasswordReset(draft)}
              onDone={() => setIsSent(true)}
              submit="Email me a link"
              isForBrowser
              changesNothing
            >
              <AddressField {...bind("email")} />
            </Form>
          ) : (
            <Notice>Email is not configured. Contact support for a reset link.</Notice>
          )
        }
      </Loaded>
    </Entrance>
  );
}
