import type { ReactNode } from "react";
import { useBranding } from "../../api/branding";

/** Names the operator's terms and privacy policy where an account is created. */
export function TermsNotice(): ReactNode {
  const { terms_url, privacy_url } = useBranding() ?? {};
  if (!terms_url && !privacy_url) return null;
  return (
    <p className="text-muted text-xs">
      By creating an account, you {terms_url && <>agree to the {link("Terms of Service", terms_url)}</>}
      {terms_url && privacy_url && " and "}
      {privacy_url && <>acknowledge the {link("Privacy Policy", privacy_url)}</>}.
    </p>
  );
}

function link(label: string, url: string): ReactNode {
  return (
    <a href={url} target="_blank" rel="noreferrer" className="link">
      {label}
    </a>
  );
}
