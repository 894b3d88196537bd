import { useLocation, useNavigate } from "@tanstack/react-router";
import { type ReactNode, useEffect, useState } from "react";
import { ApiError } from "tessera-sdk";
import { changeCaller, useCallerRead } from "../../api/caller";
import { Button, ButtonLink } from "../../ui/Button";
import { Mono } from "../../ui/Mono";
import { unlessCodeNeeded } from "./CodeStep";
import { Address, BackToSignIn, Entrance, FailureNotice, Working } from "./Entrance";
import { LinkForm } from "./LinkForm";
import { OriginNotice } from "./OriginNotice";
import { useOnce } from "./once";

function tokenIn(hash: string): string | undefined {
  return new URLSearchParams(hash).get("token") || undefined;
}

/** Every link of the installation leads here. Its token is in the fragment, which browsers send to no server. */
export function LinkPage(): ReactNode {
  const inAddress = useLocation({ select: ({ hash }) => tokenIn(hash) });
  const navigate = useNavigate();
  const [token, setToken] = useState(inAddress);
  const [attempt, setAttempt] = useState(0);
  // The token must not stay in the history. A second link that is opened in this tab changes only the fragment.
  useEffect(() => {
    if (!inAddress) return;
    setToken(inAddress);
    void navigate({ to: "/link", replace: true });
  }, [inAddress, navigate]);
  if (token) return <OpenedLink key={`${attempt} ${token}`} token={token} onRetry={() => setAttempt(attempt + 1)} />;
  return (
    <Entrance
      title="Open your link again"
      description="For security, this page cannot be reloaded. Open the original link again, and make sure it is complete."
      footer={<BackToSignIn>Go to sign-in</BackToSignIn>}
    />
  );
}

function OpenedLink({ token, onRetry }: { token: string; onRetry: () => void }): ReactNode {
  const navigate = useNavigate();
  const { result: link, error } = useOnce(async (api) => {
    const { data } = await api.describeLink({ token });
    if (data.kind !== "sign_in") return data;
    if (!(await unlessCodeNeeded(api.useLink({ token })))) return data;
    await changeCaller();
    await navigate({ to: "/", replace: true });
    return undefined;
  });
  if (error instanceof ApiError && error.code === "link_expired") return <ExpiredLink />;
  if (error) {
    return (
      <Entrance title="The link could not be opened" footer={<BackToSignIn>Go to sign-in</BackToSignIn>}>
        <OriginNotice hash={`#${new URLSearchParams({ token })}`} />
        <FailureNotice error={error} />
        <Button onClick={onRetry}>Try again</Button>
      </Entrance>
    );
  }
  if (!link) {
    return (
      <Entrance title="One moment">
        <Working>Opening your link.</Working>
      </Entrance>
    );
  }
  if (link.kind !== "sign_up" || link.needs === "new_password") return <LinkForm {...{ token, link }} />;
  const description = (
    <>
      <Address email={link.email} /> already has an account. Sign in to continue.
    </>
  );
  return (
    <Entrance title="You already have an account" description={description}>
      <SignInButton />
    </Entrance>
  );
}

/** The API does not tell what such a link was for, so each way to a new one is named. */
function ExpiredLink(): ReactNode {
  const isSignedIn = Boolean(useCallerRead().data);
  return (
    <Entrance
      title="This link no longer works"
      description="It has expired, was revoked or was already used. To get a new one:"
    >
      <dl className="flex flex-col gap-3 *:*:last:text-muted">
        <div>
          <dt className="font-medium">To sign in</dt>
          <dd>
            Run <Mono text="tessera console" />, or ask an administrator.
          </dd>
        </div>
        <div>
          <dt className="font-medium">For an invitation</dt>
          <dd>Ask the person who invited you.</dd>
        </div>
        <div>
          <dt className="font-medium">For a password or a new account</dt>
          <dd>Request a new email from the sign-in page.</dd>
        </div>
        <div>
          <dt className="font-medium">For a new email address</dt>
          <dd>Request the change again on your account page.</dd>
        </div>
      </dl>
      <SignInButton>{isSignedIn ? "Go to console" : "Go to sign-in"}</SignInButton>
    </Entrance>
  );
}

/** The sign-in page passes on a user who is signed in. */
function SignInButton({ children = "Sign in" }: { children?: string }): ReactNode {
  return (
    <ButtonLink variant="primary" link={{ to: "/login" }}>
      {children}
    </ButtonLink>
  );
}
