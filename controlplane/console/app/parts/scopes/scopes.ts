import type { PlatformKeyCreate, Role } from "tessera-sdk";
import { titleOf } from "../../format/text";

export type Scope = NonNullable<PlatformKeyCreate["scopes"]>[number];

/** What each scope allows, in the order in which scopes are shown. */
const WORDS: Readonly<Record<Scope, string>> = {
  "tenants:read": "Read tenants, their clients and webhooks",
  "tenants:write": "Change tenants, their clients and webhooks",
  "credentials:read": "Read credentials, policies and bans",
  "credentials:write": "Change credentials, policies and bans",
  "tokens:write": "Create tokens for devices",
  "messages:read": "Read messages",
  "messages:write": "Publish and delete messages",
  "events:read": "Read events",
  "api_keys:read": "Read tenant API keys",
  "api_keys:write": "Create and delete tenant API keys",
  "quotas:read": "Read limits",
  "plans:read": "Read plans",
  "usage:read": "Read usage",
  "audit:read": "Read the audit log",
  "organizations:read": "Read organizations",
  "organizations:write": "Create, change and delete organizations",
  "tenants:create": "Create tenants",
  "tenants:delete": "Delete tenants",
  "tenants:control": "Suspend own tenants and cap their limits",
  "billing:read": "Read invoices and spend limits",
  "billing:write": "Set spend limits",
  "members:read": "Read members and invitations",
  "members:write": "Invite, change and remove members",
  "organization_api_keys:read": "Read organization API keys",
  "organization_api_keys:write": "Create and delete organization API keys",
  "platform:read": "Read node and cluster status",
  "tenants:manage": "Suspend, move and back up tenants, and change the cluster",
  "quotas:write": "Override limits",
  "plans:assign": "Change tenant plans",
  "users:read": "Read users and sign-in settings",
  "users:write": "Change users and sign-in settings",
  "platform_api_keys:read": "Read platform API keys",
  "platform_api_keys:write": "Create and delete platform API keys",
};

function isScope(name: string): name is Scope {
  return Object.hasOwn(WORDS, name);
}

export const ALL_SCOPES: readonly Scope[] = Object.keys(WORDS).filter(isScope);

export function describeScope(scope: string): string {
  return isScope(scope) ? WORDS[scope] : titleOf(scope);
}

export function sortScopes<S extends string>(scopes: readonly S[]): S[] {
  const order: readonly string[] = ALL_SCOPES;
  return scopes.toSorted((one, other) => order.indexOf(one) - order.indexOf(other));
}

export function isViewerRole(role: Role): boolean {
  return role === "tenant-viewer" || role === "platform-viewer";
}

export function titleOfKeyRole(role: Role): string {
  if (role === "backend") return "Backend";
  return isViewerRole(role) ? "Viewer" : "Administrator";
}
