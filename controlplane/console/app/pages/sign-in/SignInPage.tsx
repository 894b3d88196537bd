import { Link, useRouter } from "@tanstack/react-router";
import { type ReactNode, useEffect, useState } from "react";
import type { SignInOptions } from "tessera-sdk";
import { useBranding } from "../../api/branding";
import { changeCaller, expiredUser, useCallerRead } from "../../api/caller";
import { newClient } from "../../api/client";
import { type Search, searchLink, useSearchParam } from "../../api/search";
import { addressOfNext } from "../../parts/people/next";
import { useSignInOptions } from "../../parts/people/signInOptions";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Failed, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { CodeStep, unlessCodeNeeded } from "./CodeStep";
import { Entrance } from "./Entrance";
import { AddressField, PasswordField } from "./fields";
import { OriginNotice } from "./OriginNotice";
import { leaveFor, Or, ProviderButtons } from "./ProviderButtons";

export function SignInPage(): ReactNode {
  const [next] = useSearchParam("next");
  const [provider] = useSearchParam("provider");
  const usesKey = useSearchParam("key")[0] !== undefined;
  const isSignedIn = Boolean(useCallerRead().data);
  const read = useSignInOptions();
  const { history } = useRouter();
  useEffect(() => {
    if (isSignedIn) history.replace(addressOfNext(next));
  }, [isSignedIn, history, next]);

  const options = read.data;
  if (!options) {
    return (
      <Entrance title="Sign in">
        {read.isError ? <Failed error={read.error} onRetry={read.refetch} /> : <Skeleton className="h-51" />}
      </Entrance>
    );
  }
  if (usesKey || !options.public_url) return <KeySignIn isOnlyWay={!options.public_url} />;
  if (provider !== undefined) return <ProviderSignIn key={provider} initial={provider} next={next} />;
  return <PasswordSignIn options={options} next={next} />;
}

/** Leads to another way of signing in, and keeps `next`. */
function WayLink({ way, children }: { way: Search; children: string }): ReactNode {
  return (
    <Link {...searchLink({ key: undefined, provider: undefined, ...way })} className="link">
      {children}
    </Link>
  );
}

function PasswordSignIn({ options, next }: { options: SignInOptions; next: string | undefined }): ReactNode {
  const [draft, bind] = useDraft({ email: "", password: "" });
  const product = useBranding()?.product_name;
  const [needsCode, setNeedsCode] = useState(false);
  if (needsCode) {
    return (
      <CodeStep
        send={(api, proof) => api.signIn({ ...draft, ...proof })}
        onDone={() => changeCaller()}
        onBack={() => setNeedsCode(false)}
      />
    );
  }
  const footer = (
    <>
      {options.sign_up && (
        <p>
          {product && `New to ${product}?`}{" "}
          <Link to="/sign-up" className="link">
            Create account
          </Link>
        </p>
      )}
      <p>
        Sign in with <WayLink way={{ provider: "" }}>single sign-on</WayLink> or{" "}
        <WayLink way={{ key: "" }}>an API key</WayLink>
      </p>
    </>
  );
  return (
    <Entrance title="Sign in" footer={footer}>
      <OriginNotice />
      {expiredUser.get() && <Notice>Your session has ended. Sign in again to continue.</Notice>}
      {options.providers.length > 0 && (
        <>
          <ProviderButtons providers={options.providers} next={next} />
          <Or />
        </>
      )}
      <Form
        send={(api) => unlessCodeNeeded(api.signIn(draft))}
        onDone={(result) => (result ? changeCaller() : setNeedsCode(true))}
        submit="Sign in"
        isForBrowser
        changesNothing
      >
        <AddressField {...bind("email")} />
        <div className="relative">
          <PasswordField {...bind("password")} />
          <Link to="/reset" className="absolute top-0.5 right-0 text-muted text-xs hover:text-ink hover:underline">
            Forgot password?
          </Link>
        </div>
      </Form>
    </Entrance>
  );
}

/** The API lists no provider that is bound to an organization, so its users or their bookmarks must name it. */
function ProviderSignIn({ initial, next }: { initial: string; next: string | undefined }): ReactNode {
  const [provider, setProvider] = useState(initial);
  return (
    <Entrance
      title="Single sign-on"
      description="Sign in with your organization's identity provider."
      footer={<WayLink way={{}}>Sign in with a password</WayLink>}
    >
      <OriginNotice />
      <Form
        send={(api) => api.beginOidcSignIn({ provider: provider.trim() })}
        onDone={(redirect) => leaveFor(redirect, next)}
        submit="Continue"
        isForBrowser
        changesNothing
      >
        <TextField
          label="Provider name"
          hint="Ask your administrator if you do not know it."
          pointer="/provider"
          isMono
          autoFocus
          value={provider}
          onChange={setProvider}
        />
      </Form>
    </Entrance>
  );
}

function KeySignIn({ isOnlyWay }: { isOnlyWay: boolean }): ReactNode {
  const [typed, setTyped] = useState("");
  const apiKey = typed.trim();
  return (
    <Entrance
      title="Sign in with an API key"
      description="The key is not saved. You will need to enter it again after a reload."
      footer={!isOnlyWay && <WayLink way={{}}>Sign in with a password</WayLink>}
    >
      <Form
        send={() => newClient(apiKey).whoami()}
        onDone={() => changeCaller(apiKey)}
        submit="Sign in"
        isForBrowser
        changesNothing
      >
        <TextField
          label="API key"
          type="password"
          placeholder="tsk_…"
          isMono
          autoFocus
          value={typed}
          onChange={setTyped}
        />
      </Form>
      {isOnlyWay && (
        <Notice>
          To enable password sign-in, start the control plane with <Mono text="--public-url" />.
        </Notice>
      )}
    </Entrance>
  );
}
