import type { LinkProps } from "@tanstack/react-router";
import type { ConnectAttempt } from "tessera-sdk";
import type { Search } from "../../api/search";

/** The page on which the cause of a refusal is mended. */
export interface Mend {
  label: string;
  to: Extract<LinkProps["to"], `/tenants/$tenant/${string}`>;
  search?: Search;
  /** The scope that the mend needs. */
  needs?: string;
}

/** Whether a new secret for the device's credential mends a refusal. */
export function needsNewSecret({ cause, username }: ConnectAttempt): boolean {
  return username !== "" && ["wrong_secret", "wrong_password", "scram_failed", "nothing_shown"].includes(cause);
}

/** Gives `undefined` if only a change of the device or waiting helps, and for a cause of a later version. */
export function mendOf(attempt: ConnectAttempt): Mend | undefined {
  const { cause, username, client_id } = attempt;
  const credential = { to: "/tenants/$tenant/credentials", needs: "credentials:write" } as const;
  if (needsNewSecret(attempt)) return { ...credential, label: "Replace secret", search: { credential: username } };
  switch (cause) {
    case "unknown_user":
      return username ? { ...credential, label: "Create credential", search: { new: "", username } } : undefined;
    case "token_refused":
    case "no_issuer_keys":
      return { label: "Check token issuers", to: "/tenants/$tenant/token-issuers" };
    case "certificate_refused":
      return { label: "Check certificate authorities", to: "/tenants/$tenant/authorities" };
    case "webhook_refused":
    case "webhook_failed":
      return { label: "Check login webhooks", to: "/tenants/$tenant/login-webhooks" };
    case "client_id_denied":
    case "connect_denied":
    case "not_allowed":
      return { label: "Check policies", to: "/tenants/$tenant/policies" };
    case "banned":
      return { label: "View bans", to: "/tenants/$tenant/bans" };
    case "limit_reached":
      return { label: "View limits", to: "/tenants/$tenant/limits" };
    case "client_identifier_taken":
      return { label: "View existing client", to: "/tenants/$tenant/client", search: { id: client_id } };
    default:
      return undefined;
  }
}
