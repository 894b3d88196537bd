import type { ReactNode } from "react";
import { Copyable } from "../ui/Copy";
import { Mono } from "../ui/Mono";

/** What the API gives a viewer in place of the path and the query. */
const REDACTED = "[redacted]";

/** The URL of a webhook. A redacted one leads nowhere, so it cannot be copied. */
export function WebhookAddress({ url }: { url: string }): ReactNode {
  if (!url.endsWith(REDACTED)) return <Copyable text={url} wraps />;
  return (
    <>
      <Mono text={url} wraps />
      <p className="text-muted">Only users who can edit this webhook can see its full URL.</p>
    </>
  );
}
