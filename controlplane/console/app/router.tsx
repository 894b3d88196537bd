import {
  type AnyRoute,
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent as lazy,
  type Route,
  type RouteComponent,
} from "@tanstack/react-router";
import { parseSearch, type Search, stringifySearch } from "./api/search";
import { AccountArea, OrganizationArea, PlatformArea, TenantArea } from "./shell/areas";
import { Crashed, NotFound } from "./shell/errors";
import { Home } from "./shell/Home";
import { Root, SignedIn } from "./shell/SignedIn";

/** Each group of pages is a file of its own, which is loaded when it is needed. */
const load = {
  access: () => import("./pages/access"),
  audit: () => import("./pages/audit"),
  billing: () => import("./pages/billing"),
  clients: () => import("./pages/clients"),
  events: () => import("./pages/events"),
  integrations: () => import("./pages/integrations"),
  keys: () => import("./pages/keys"),
  limits: () => import("./pages/limits"),
  messages: () => import("./pages/messages"),
  organization: () => import("./pages/organization"),
  overview: () => import("./pages/overview"),
  platform: () => import("./pages/platform"),
  signIn: () => import("./pages/sign-in"),
  start: () => import("./pages/start"),
  templates: () => import("./pages/templates"),
  usage: () => import("./pages/usage"),
  workbench: () => import("./pages/workbench"),
};

function page<Parent extends AnyRoute, const Path extends string>(
  parent: Parent,
  path: Path,
  component: RouteComponent,
): Route<unknown, Parent, Path> {
  return createRoute({ getParentRoute: () => parent, path, component });
}

const root = createRootRoute({ component: Root, validateSearch: (search: Search): Search => search });
const signedIn = createRoute({ getParentRoute: () => root, id: "signed-in", component: SignedIn });
const tenant = page(signedIn, "tenants/$tenant", TenantArea);
const organization = page(signedIn, "organizations/$organization", OrganizationArea);
const platform = page(signedIn, "platform", PlatformArea);
const account = page(signedIn, "account", AccountArea);

const tenantPages = tenant.addChildren([
  page(tenant, "/", lazy(load.overview, "OverviewPage")),
  page(tenant, "start", lazy(load.start, "StartPage")),
  page(tenant, "clients", lazy(load.clients, "ClientsPage")),
  page(tenant, "client", lazy(load.clients, "ClientPage")),
  page(tenant, "drops", lazy(load.clients, "DropsPage")),
  page(tenant, "explain", lazy(load.clients, "ExplainPage")),
  page(tenant, "trace", lazy(load.clients, "TracePage")),
  page(tenant, "credentials", lazy(load.access, "CredentialsPage")),
  page(tenant, "policies", lazy(load.access, "PoliciesPage")),
  page(tenant, "token-issuers", lazy(load.access, "TokenIssuersPage")),
  page(tenant, "authorities", lazy(load.access, "AuthoritiesPage")),
  page(tenant, "login-webhooks", lazy(load.access, "LoginWebhooksPage")),
  page(tenant, "bans", lazy(load.access, "BansPage")),
  page(tenant, "refusals", lazy(load.access, "RefusalsPage")),
  page(tenant, "retained", lazy(load.messages, "RetainedPage")),
  page(tenant, "receivers", lazy(load.messages, "ReceiversPage")),
  page(tenant, "explorer", lazy(load.workbench, "ExplorerPage")),
  page(tenant, "workbench", lazy(load.workbench, "WorkbenchPage")),
  page(tenant, "integrations", lazy(load.integrations, "IntegrationsPage")),
  page(tenant, "integration", lazy(load.integrations, "IntegrationPage")),
  page(tenant, "events", lazy(load.events, "EventsPage")),
  page(tenant, "webhooks", lazy(load.events, "WebhooksPage")),
  page(tenant, "limits", lazy(load.limits, "LimitsPage")),
  page(tenant, "settings", lazy(load.limits, "TenantSettingsPage")),
  page(tenant, "usage", lazy(load.usage, "TenantUsagePage")),
  page(tenant, "billing", lazy(load.billing, "TenantBillingPage")),
  page(tenant, "invoice", lazy(load.billing, "TenantInvoicePage")),
  page(tenant, "keys", lazy(load.keys, "TenantKeysPage")),
  page(tenant, "audit-log", lazy(load.audit, "TenantAuditPage")),
]);

const organizationPages = organization.addChildren([
  page(organization, "usage", lazy(load.usage, "OrganizationUsagePage")),
  page(organization, "billing", lazy(load.billing, "OrganizationBillingPage")),
  page(organization, "invoice", lazy(load.billing, "OrganizationInvoicePage")),
  page(organization, "keys", lazy(load.keys, "OrganizationKeysPage")),
  page(organization, "audit-log", lazy(load.audit, "OrganizationAuditPage")),
  page(organization, "/", lazy(load.organization, "OrganizationTenantsPage")),
  page(organization, "templates", lazy(load.templates, "TemplatesPage")),
  page(organization, "template", lazy(load.templates, "TemplatePage")),
  page(organization, "health", lazy(load.organization, "HealthPage")),
  page(organization, "members", lazy(load.organization, "MembersPage")),
  page(organization, "settings", lazy(load.organization, "OrganizationSettingsPage")),
]);

const platformPages = platform.addChildren([
  page(platform, "usage", lazy(load.usage, "PlatformUsagePage")),
  page(platform, "invoices", lazy(load.billing, "PlatformInvoicesPage")),
  page(platform, "invoice", lazy(load.billing, "PlatformInvoicePage")),
  page(platform, "seller", lazy(load.billing, "SellerPage")),
  page(platform, "plans", lazy(load.billing, "PlansPage")),
  page(platform, "keys", lazy(load.keys, "PlatformKeysPage")),
  page(platform, "audit-log", lazy(load.audit, "PlatformAuditPage")),
  page(platform, "/", lazy(load.platform, "AttentionPage")),
  page(platform, "tenants", lazy(load.platform, "PlatformTenantsPage")),
  page(platform, "near-limits", lazy(load.platform, "NearLimitsPage")),
  page(platform, "unknown-tenants", lazy(load.platform, "UnknownTenantsPage")),
  page(platform, "organizations", lazy(load.platform, "OrganizationsPage")),
  page(platform, "branding", lazy(load.platform, "BrandingPage")),
  page(platform, "cluster", lazy(load.platform, "ClusterPage")),
  page(platform, "users", lazy(load.platform, "UsersPage")),
  page(platform, "sign-in", lazy(load.platform, "SignInSettingsPage")),
]);

const routeTree = root.addChildren([
  page(root, "login", lazy(load.signIn, "SignInPage")),
  page(root, "login/oidc/$provider", lazy(load.signIn, "ProviderReturnPage")),
  page(root, "sign-up", lazy(load.signIn, "SignUpPage")),
  page(root, "reset", lazy(load.signIn, "ResetPage")),
  page(root, "link", lazy(load.signIn, "LinkPage")),
  signedIn.addChildren([
    page(signedIn, "/", Home),
    page(signedIn, "authorize", lazy(load.signIn, "AuthorizePage")),
    page(signedIn, "two-factor", lazy(load.signIn, "TwoFactorPage")),
    page(signedIn, "welcome", lazy(load.signIn, "WelcomePage")),
    account.addChildren([page(account, "/", lazy(load.organization, "AccountPage"))]),
    tenantPages,
    organizationPages,
    platformPages,
  ]),
]);

export const router = createRouter({
  routeTree,
  basepath: "/console",
  parseSearch,
  stringifySearch,
  defaultPreload: "intent",
  defaultErrorComponent: Crashed,
  defaultNotFoundComponent: NotFound,
});

declare module "@tanstack/react-router" {
  interface Register {
    router: typeof router;
  }
}
