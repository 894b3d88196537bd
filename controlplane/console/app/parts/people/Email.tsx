import type { ReactNode } from "react";

/** Anybody may have chosen an address that is not verified, so that is said wherever a role can be given. */
export function Email({ of }: { of: { email: string; email_verified: boolean } }): ReactNode {
  return (
    <>
      {of.email}
      <p className="text-muted text-xs">
        {of.email_verified ? "Email verified." : "Email not verified. It may belong to someone else."}
      </p>
    </>
  );
}
