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
        If <Address email={draft.email} /> has an account, a link is on its way. It works for an hour.
      </MailSent>
    );
  }
  return (
    <Entrance
      title="Reset your password"
      description="You need a link with which you choose a new one."
      footer={<BackToSignIn />}
    >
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
            <Notice>This installation sends no email. Ask one of its administrators for a link.</Notice>
          )
        }
      </Loaded>
    </Entrance>
  );
}
