import type { LinkProps } from "@tanstack/react-router";

export function integrationLink(tenant: string, name: string, tab?: string): LinkProps {
  return { to: "/tenants/$tenant/integration", params: { tenant }, search: { name, tab } };
}
