import { useParams, useRouter, useSearch } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { ApiError } from "tessera-sdk";
import { changeCaller } from "../../api/caller";
import { addressOfNext, takeNext } from "../../parts/people/next";
import { isCodeNeeded } from "../../parts/second-factor/CodeField";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { CodeStep } from "./CodeStep";
import { Entrance, FailureNotice, Working } from "./Entrance";
import { useOnce } from "./once";

/** The provider has sent the browser back without a code. Anybody can write such an address, so its text is not shown. */
class NoCode extends Error {}

export function ProviderReturnPage(): ReactNode {
  const { provider } = useParams({ from: "/login/oidc/$provider" });
  const { code, state, error: refusal } = useSearch({ strict: false });
  const { history, navigate } = useRouter();
  const [next, setNext] = useState<string>();
  const enter = async (path: string | undefined): Promise<void> => {
    await changeCaller();
    history.replace(addressOfNext(path));
  };
  const { error } = useOnce(async (api) => {
    // The sign-in page always keeps one. Without it, a user has joined the provider to their account.
    const kept = takeNext() ?? "/account";
    setNext(kept);
    if (!code || !state) {
      const cause = refusal === "access_denied" ? "denied access, or you cancelled" : "did not sign you in";
      throw new NoCode(`The identity provider ${cause}.`);
    }
    await api.finishOidcSignIn({ provider, code, state });
    await enter(kept);
  });
  if (isCodeNeeded(error)) {
    return (
      <CodeStep
        send={(api, proof) => api.confirmOidcSignIn(proof)}
        onDone={() => enter(next)}
        onBack={() => navigate({ to: "/login", search: { next }, replace: true })}
      />
    );
  }
  if (!error) {
    return (
      <Entrance title="Signing you in">
        <Working>Waiting for the identity provider.</Working>
      </Entrance>
    );
  }
  return (
    <Entrance title="Sign-in failed">
      {error instanceof NoCode ? <Notice tone="bad">{error.message}</Notice> : <FailureNotice error={error} />}
      {error instanceof ApiError && error.code === "email_taken" && (
        <p className="text-muted">Sign in with your password, then link this provider on your account page.</p>
      )}
      <ButtonLink variant="primary" link={{ to: "/login", search: { next }, replace: true }}>
        Go back
      </ButtonLink>
    </Entrance>
  );
}
