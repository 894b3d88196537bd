import { useLocation } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { UnmetRequirement } from "tessera-sdk";
import { useCallerRead } from "../../api/caller";
import { visible } from "../../format/text";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { WriteButton } from "../../ui/WriteButton";
import { keepNext } from "./next";

/** Says which roles this session lacks because of how it has signed in, and offers the way to each. */
export function UnmetRequirements({ className = "" }: { className?: string }): ReactNode {
  const caller = useCallerRead().data;
  const all = (caller?.kind === "user" && caller.user.unmet_requirements) || [];
  if (all.length === 0) return null;
  return (
    <div className={`flex flex-col gap-2 ${className}`}>
      {all.map((unmet) => (
        <Requirement key={unmet.organization ?? "platform"} unmet={unmet} />
      ))}
    </div>
  );
}

function Requirement({ unmet: { name, provider } }: { unmet: UnmetRequirement }): ReactNode {
  const next = useLocation({ select: ({ href }) => href });
  const who = name ? visible(name) : "The platform";
  if (provider) {
    return (
      <Notice
        tone="warn"
        title={`${who} requires single sign-on`}
        action={<SingleSignOnButton provider={provider}>Continue with single sign-on</SingleSignOnButton>}
      >
        Sign in through its identity provider to get access.
      </Notice>
    );
  }
  const action = (
    <ButtonLink isSmall link={{ to: "/two-factor", search: { next } }}>
      Set up
    </ButtonLink>
  );
  return (
    <Notice tone="warn" title={`${who} requires two-factor authentication`} action={action}>
      Set it up to get access.
    </Notice>
  );
}

/** Takes a user who is signed in to a provider, and back to this page. */
export function SingleSignOnButton({ provider, children }: { provider: string; children: string }): ReactNode {
  const here = useLocation({ select: ({ href }) => href });
  return (
    <WriteButton
      isSmall
      changesNothing
      send={(api) => api.beginOidcSignIn({ provider })}
      onDone={({ data }) => {
        keepNext(here);
        location.assign(data.authorization_url);
      }}
    >
      {children}
    </WriteButton>
  );
}
