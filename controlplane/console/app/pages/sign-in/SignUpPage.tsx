import { type ReactNode, useState } from "react";
import type { SignInOptions } from "tessera-sdk";
import { useSignInOptions } from "../../parts/people/signInOptions";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Address, BackToSignIn, Entrance } from "./Entrance";
import { AddressField } from "./fields";
import { MailSent } from "./MailSent";
import { OriginNotice } from "./OriginNotice";
import { Or, ProviderButtons } from "./ProviderButtons";
import { TermsNotice } from "./TermsNotice";

export function SignUpPage(): ReactNode {
  const read = useSignInOptions();
  const [draft, bind] = useDraft({ email: "", organization: "" });
  const [isSent, setIsSent] = useState(false);
  const organization = draft.organization.trim() || undefined;
  const footer = (
    <p>
      Already have an account? <BackToSignIn>Sign in</BackToSignIn>
    </p>
  );
  if (read.data?.sign_up === false) {
    const description = "Ask your organization's administrator for an invitation.";
    return <Entrance title="Sign-up is closed" {...{ description, footer }} />;
  }
  if (isSent) {
    return (
      <MailSent onBack={() => setIsSent(false)}>
        We sent a link to <Address email={draft.email} />. Open it within 24 hours to create your account.
      </MailSent>
    );
  }
  const organizationField = (
    <TextField label="Organization" isOptional autoComplete="organization" {...bind("organization")} />
  );
  const ways = ({ mail, providers }: SignInOptions): ReactNode => (
    <>
      {mail ? (
        <Form
          send={(api) => api.signUp({ email: draft.email, organization })}
          onDone={() => setIsSent(true)}
          submit="Sign up"
          isForBrowser
          changesNothing
        >
          <AddressField {...bind("email")} />
          {organizationField}
        </Form>
      ) : (
        organizationField
      )}
      {mail && providers.length > 0 && <Or />}
      {providers.length > 0 && <ProviderButtons {...{ providers, organization }} />}
    </>
  );
  return (
    <Entrance title="Create your account" description="Connect your first device in five minutes." footer={footer}>
      <OriginNotice />
      <Loaded read={read} skeleton={<Skeleton className="h-46" />}>
        {ways}
      </Loaded>
      <TermsNotice />
    </Entrance>
  );
}
