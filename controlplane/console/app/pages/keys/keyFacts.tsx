import type { ReactNode } from "react";
import type { ApiKey } from "tessera-sdk";
import { formatCount } from "../../format/numbers";
import { titleOfKeyRole } from "../../parts/scopes/scopes";
import { Badge } from "../../ui/Badge";
import { Mono } from "../../ui/Mono";
import { Time } from "../../ui/Time";
import { hasBackendRole } from "./owners";

/** The public start of a key's text, by which one finds it in a program's configuration. */
export function KeyStart({ apiKey }: { apiKey: ApiKey }): ReactNode {
  return <Mono text={`tsk_${apiKey.key_id}_…`} />;
}

export function KeyExpiry({ apiKey: { expires_at } }: { apiKey: ApiKey }): ReactNode {
  const hasExpired = expires_at != null && Date.parse(expires_at) <= Date.now();
  return hasExpired ? <Badge tone="warn">Expired</Badge> : <Time at={expires_at} />;
}

/** "Administrator", or "3 scopes" for a key that does not have those of its role. */
export function rightsOf(key: ApiKey): string {
  const { role, scopes } = key;
  if (hasBackendRole(key)) return titleOfKeyRole("backend");
  return scopes ? formatCount(scopes.length, "scope") : titleOfKeyRole(role);
}
