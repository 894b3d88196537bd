import { useLocation } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { useSignInOptions } from "../../parts/people/signInOptions";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";

/** The API accepts a sign-in only from the origin of its public URL. `hash` is added to the link that leads there. */
export function OriginNotice({ hash = "" }: { hash?: string }): ReactNode {
  const publicUrl = useSignInOptions().data?.public_url;
  const { pathname, searchStr } = useLocation();
  if (!publicUrl || publicUrl === location.origin) return null;
  return (
    <Notice tone="warn" title="Wrong console URL">
      Sign in at{" "}
      <a href={`${publicUrl}/console${pathname}${searchStr}${hash}`} className="link">
        <Mono text={publicUrl} wraps />
      </a>
      . Only API keys work at this URL.
    </Notice>
  );
}
