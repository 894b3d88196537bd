import { hasApiKey } from "./client";

/** What each role of an organization adds to the one before it. A test holds this against the API. */
const ADDED_SCOPES: Readonly<Record<string, readonly string[]>> = {
  Viewer: [
    "api_keys:read",
    "credentials:read",
    "events:read",
    "members:read",
    "organizations:read",
    "plans:read",
    "quotas:read",
    "tenants:read",
    "usage:read",
  ],
  Developer: [
    "api_keys:write",
    "audit:read",
    "credentials:write",
    "messages:read",
    "messages:write",
    "tenants:write",
    "tokens:write",
  ],
  Administrator: [
    "billing:read",
    "members:write",
    "organization_api_keys:read",
    "organization_api_keys:write",
    "tenants:control",
    "tenants:create",
    "tenants:delete",
  ],
  Owner: ["billing:write", "organizations:write", "plans:assign"],
};

/** Says what a caller without this scope lacks. Users have roles, and only API keys have scopes of their own. */
export function describeRequirement(scope: string, isStaff = false): string {
  if (hasApiKey()) return `Requires an API key with the ${scope} scope.`;
  const role = Object.entries(ADDED_SCOPES).find(([, scopes]) => scopes.includes(scope))?.[0];
  return `Requires the ${role && !isStaff ? role : "Platform administrator"} role.`;
}
