import type { Search } from "../api/search";
import type { Destination } from "./navigation";

/** Other words under which people look for a page, by its title. */
export const SYNONYMS: Readonly<Record<string, string>> = {
  Account: "profile password email two-factor 2fa mfa",
  "All clients": "devices things connections sessions online offline",
  "API keys": "tokens rest terraform",
  "Audit log": "history activity changes",
  Bans: "block blocklist blacklist",
  Billing: "invoices costs prices payment spend budget",
  "Certificate authorities": "ca mtls x509",
  Cluster: "nodes servers",
  Credentials: "devices usernames passwords secrets authentication",
  "Dropped messages": "denied lost",
  "Get started": "quickstart devices code samples",
  Health: "status problems failing monitoring",
  Integrations: "bridge connectors kafka postgresql database http",
  Limits: "quotas plan caps",
  "Live events": "logs",
  Members: "users team people roles",
  Overview: "dashboard home",
  Policies: "acl permissions authorization",
  "Refused connections": "failed logins errors",
  Settings: "sso single sign-on",
  Subscribers: "subscriptions receivers",
  Templates: "blueprints customers rollout",
  "Token issuers": "jwt jwks",
  Trace: "debug packets",
  Usage: "metrics traffic statistics",
  "Web client": "workbench publish subscribe test",
  "Why not delivered?": "troubleshoot debug",
};

/** A form that the palette opens directly. It is offered where its page is. */
export interface Action extends Destination {
  needs: string;
  search: Search;
  synonyms: string;
}

function creation(title: string, to: Destination["to"], needs: string, synonyms = ""): Action {
  return { title, to, needs, search: { new: "" }, synonyms: `new add create ${synonyms}` };
}

export const ACTIONS: readonly Action[] = [
  creation("Connect device", "/tenants/$tenant/start", "credentials:write"),
  creation("Create credential", "/tenants/$tenant/credentials", "credentials:write", "device"),
  creation("Create policy", "/tenants/$tenant/policies", "credentials:write"),
  creation("Create integration", "/tenants/$tenant/integrations", "tenants:write", "bridge"),
  creation("Create webhook", "/tenants/$tenant/webhooks", "tenants:write"),
  creation("Create API key", "/tenants/$tenant/keys", "api_keys:write"),
  creation("Create tenant", "/organizations/$organization", "tenants:create"),
  creation("Create template", "/organizations/$organization/templates", "tenants:write"),
  creation("Invite member", "/organizations/$organization/members", "members:write", "user"),
  {
    title: "Change plan",
    to: "/tenants/$tenant/limits",
    needs: "plans:assign",
    search: { edit: "plan" },
    synonyms: "upgrade downgrade",
  },
];

/** Whether each typed word begins one of the words. */
export function hasWords(words: string, typed: string): boolean {
  const all = ` ${words.toLowerCase()}`;
  return typed
    .toLowerCase()
    .split(/\s+/)
    .every((word) => all.includes(` ${word}`));
}
