import { type Context, createContext, useContext } from "react";
import type { Organization, Tenant } from "tessera-sdk";
import type { Caller } from "./caller";

export const CallerContext = createContext<Caller | undefined>(undefined);
export const TenantContext = createContext<Tenant | undefined>(undefined);
export const OrganizationContext = createContext<Organization | undefined>(undefined);
export const ScopesContext = createContext<readonly string[]>([]);

export function useCaller(): Caller {
  return useRequired(CallerContext, "caller");
}

/** The tenant of a page below `/tenants/$tenant`. Its id belongs into the key of each read. */
export function useTenant(): Tenant {
  return useRequired(TenantContext, "tenant");
}

/** The organization of a page below `/organizations/$organization`. */
export function useOrganization(): Organization {
  return useRequired(OrganizationContext, "organization");
}

/** Whether the caller has a scope in the tenant, organization or platform of this page. The API decides in the end. */
export function useHasScope(scope: string | undefined): boolean {
  const scopes = useContext(ScopesContext);
  return scope === undefined || scopes.includes(scope);
}

function useRequired<T>(context: Context<T | undefined>, name: string): T {
  const value = useContext(context);
  if (value === undefined) throw new Error(`this page has no ${name}`);
  return value;
}
