import type { LinkProps } from "@tanstack/react-router";
import { useTenant } from "../../api/context";
import type { Search } from "../../api/search";

export type TenantPage =
  | "bans"
  | "client"
  | "clients"
  | "credentials"
  | "explain"
  | "limits"
  | "policies"
  | "refusals"
  | "receivers"
  | "settings"
  | "start"
  | "trace";

/** Returns a function that makes links to pages of this tenant. */
export function useTenantLink(): (page: TenantPage, search?: Search) => LinkProps {
  const { slug } = useTenant();
  return (page, search = {}) => ({ to: `/tenants/$tenant/${page}`, params: { tenant: slug }, search });
}
