import type { LinkProps } from "@tanstack/react-router";
import {
  Activity,
  Boxes,
  Building2,
  Cable,
  ChartColumn,
  CircleUser,
  Cpu,
  FlaskConical,
  Gauge,
  HeartPulse,
  KeyRound,
  LayoutDashboard,
  LayoutTemplate,
  ListTree,
  type LucideIcon,
  MessagesSquare,
  Paintbrush,
  Receipt,
  Rocket,
  ScrollText,
  Server,
  Settings,
  ShieldCheck,
  Users,
} from "lucide-react";

export interface Destination {
  title: string;
  to: NonNullable<LinkProps["to"]>;
  /** The scope without which the page would show nothing. */
  needs?: string;
  /** The last part of the path of a page that shows one item of this list. */
  itemPath?: string;
}

/** An entry of the sidebar. If it has several pages, they are listed while one of them is shown. */
export interface Topic {
  title: string;
  icon: LucideIcon;
  pages: readonly [Destination, ...Destination[]];
}

/** What the sidebar is about. */
export interface Area {
  kind: "Tenant" | "Organization" | "Platform" | "Account";
  name: string;
  /** The parameters of its pages' paths. */
  params: { tenant?: string; organization?: string };
  topics: readonly Topic[];
}

function single(title: string, icon: LucideIcon, to: Destination["to"], needs?: string): Topic {
  return { title, icon, pages: [{ title, to, needs }] };
}

export function linkTo({ to }: Destination, params: Area["params"]): LinkProps {
  return { to, params } as LinkProps;
}

/** The topics and pages that some scopes open. */
export function allowedTopics(topics: readonly Topic[], scopes: readonly string[]): Topic[] {
  return topics.flatMap((topic) => {
    const [first, ...others] = topic.pages.filter(({ needs }) => needs === undefined || scopes.includes(needs));
    return first ? [{ ...topic, pages: [first, ...others] }] : [];
  });
}

export const TENANT_TOPICS: readonly Topic[] = [
  single("Overview", LayoutDashboard, "/tenants/$tenant"),
  single("Get started", Rocket, "/tenants/$tenant/start", "credentials:write"),
  {
    title: "Clients",
    icon: Cpu,
    pages: [
      { title: "All clients", to: "/tenants/$tenant/clients", itemPath: "client" },
      { title: "Refused connections", to: "/tenants/$tenant/refusals" },
      { title: "Dropped messages", to: "/tenants/$tenant/drops" },
      { title: "Why not delivered?", to: "/tenants/$tenant/explain" },
    ],
  },
  {
    title: "Access",
    icon: ShieldCheck,
    pages: [
      { title: "Credentials", to: "/tenants/$tenant/credentials" },
      { title: "Policies", to: "/tenants/$tenant/policies" },
      { title: "Token issuers", to: "/tenants/$tenant/token-issuers" },
      { title: "Certificate authorities", to: "/tenants/$tenant/authorities" },
      { title: "Login webhooks", to: "/tenants/$tenant/login-webhooks" },
      { title: "Bans", to: "/tenants/$tenant/bans" },
    ],
  },
  {
    title: "Messages",
    icon: MessagesSquare,
    pages: [
      { title: "Retained messages", to: "/tenants/$tenant/retained", needs: "messages:read" },
      { title: "Subscribers", to: "/tenants/$tenant/receivers" },
      { title: "Trace", to: "/tenants/$tenant/trace", needs: "messages:read" },
    ],
  },
  single("Topic explorer", ListTree, "/tenants/$tenant/explorer", "tokens:write"),
  single("Web client", FlaskConical, "/tenants/$tenant/workbench"),
  {
    title: "Integrations",
    icon: Cable,
    pages: [{ title: "Integrations", to: "/tenants/$tenant/integrations", itemPath: "integration" }],
  },
  {
    title: "Events",
    icon: Activity,
    pages: [
      { title: "Live events", to: "/tenants/$tenant/events" },
      { title: "Webhooks", to: "/tenants/$tenant/webhooks" },
    ],
  },
  single("Limits", Gauge, "/tenants/$tenant/limits"),
  {
    title: "Usage and cost",
    icon: ChartColumn,
    pages: [
      { title: "Usage", to: "/tenants/$tenant/usage" },
      { title: "Billing", to: "/tenants/$tenant/billing", needs: "billing:read" },
    ],
  },
  {
    title: "Settings",
    icon: Settings,
    pages: [
      { title: "Tenant settings", to: "/tenants/$tenant/settings" },
      { title: "API keys", to: "/tenants/$tenant/keys" },
      { title: "Audit log", to: "/tenants/$tenant/audit-log", needs: "audit:read" },
    ],
  },
];

export const ORGANIZATION_TOPICS: readonly Topic[] = [
  single("Tenants", Boxes, "/organizations/$organization"),
  single("Health", HeartPulse, "/organizations/$organization/health", "quotas:read"),
  {
    title: "Templates",
    icon: LayoutTemplate,
    pages: [{ title: "Templates", to: "/organizations/$organization/templates", itemPath: "template" }],
  },
  single("Members", Users, "/organizations/$organization/members", "members:read"),
  single("API keys", KeyRound, "/organizations/$organization/keys", "organization_api_keys:read"),
  single("Usage", ChartColumn, "/organizations/$organization/usage"),
  single("Billing", Receipt, "/organizations/$organization/billing", "billing:read"),
  single("Audit log", ScrollText, "/organizations/$organization/audit-log", "audit:read"),
  single("Settings", Settings, "/organizations/$organization/settings"),
];

export const PLATFORM_TOPICS: readonly Topic[] = [
  single("Overview", LayoutDashboard, "/platform"),
  {
    title: "Tenants",
    icon: Boxes,
    pages: [
      { title: "All tenants", to: "/platform/tenants", needs: "tenants:read" },
      { title: "Usage by tenant", to: "/platform/usage" },
      { title: "Near limits", to: "/platform/near-limits", needs: "platform:read" },
      { title: "Unknown tenants", to: "/platform/unknown-tenants", needs: "platform:read" },
    ],
  },
  single("Organizations", Building2, "/platform/organizations", "organizations:read"),
  {
    title: "Billing",
    icon: Receipt,
    pages: [
      { title: "Plans and prices", to: "/platform/plans" },
      { title: "Invoices", to: "/platform/invoices" },
      { title: "Seller details", to: "/platform/seller" },
    ],
  },
  single("Cluster", Server, "/platform/cluster", "platform:read"),
  {
    title: "People",
    icon: Users,
    pages: [
      { title: "Users", to: "/platform/users", needs: "users:read" },
      { title: "Sign-in and sign-up", to: "/platform/sign-in", needs: "users:read" },
    ],
  },
  single("Branding", Paintbrush, "/platform/branding"),
  single("API keys", KeyRound, "/platform/keys", "platform_api_keys:read"),
  single("Audit log", ScrollText, "/platform/audit-log", "audit:read"),
];

export const ACCOUNT_TOPICS: readonly Topic[] = [single("Account", CircleUser, "/account")];
