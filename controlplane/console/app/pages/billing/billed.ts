import type { LinkProps } from "@tanstack/react-router";
import type { CallOptions, Invoice, Result, SpendLimit, SpendLimitPut, Tessera, Versioned } from "tessera-sdk";
import { APPLIED } from "../../api/client";

/** What the billing of a tenant and of an organization have in common. */
export interface Billed {
  kind: "tenant" | "organization";
  id: string;
  invoiceLink: (month: string) => LinkProps;
  getInvoice: (api: Tessera, month: string, options: InvoiceOptions) => Promise<Result<Invoice>>;
  getSpendLimit: (api: Tessera, options: CallOptions) => Promise<Versioned<SpendLimit>>;
  putSpendLimit: (api: Tessera, limit: SpendLimitPut, ifMatch: string | undefined) => Promise<unknown>;
  deleteSpendLimit: (api: Tessera, ifMatch: string) => Promise<unknown>;
}

interface InvoiceOptions extends CallOptions {
  plan?: string;
  cursor?: string;
}

/** An organization's invoice has the lines of so many tenants on a page, and as many in its summary. */
const PAGE_TENANTS = 10;

/** Nodes report usage once a minute, unless they are told to do so more often. */
export const REFRESH_MS = 15_000;

/** The invoice preview of a large organization takes many seconds to calculate. */
export const PREVIEW_REFRESH_MS = 600_000;

export function billedTenant(id: string): Billed {
  return {
    kind: "tenant",
    id,
    invoiceLink: (month) => ({ to: "/tenants/$tenant/invoice", params: { tenant: id }, search: { month } }),
    getInvoice: (api, month, { plan, signal }) => api.getTenantInvoice(id, month, { plan, signal }),
    getSpendLimit: (api, options) => api.getTenantSpendLimit(id, options),
    putSpendLimit: (api, limit, ifMatch) => api.putTenantSpendLimit(id, limit, { ...APPLIED, ifMatch }),
    deleteSpendLimit: (api, ifMatch) => api.deleteTenantSpendLimit(id, { ...APPLIED, ifMatch }),
  };
}

export function billedOrganization(id: string): Billed {
  return {
    kind: "organization",
    id,
    invoiceLink: (month) => ({
      to: "/organizations/$organization/invoice",
      params: { organization: id },
      search: { month },
    }),
    getInvoice: (api, month, options) =>
      api.getOrganizationInvoice(id, month, {
        ...options,
        limit: PAGE_TENANTS,
        summary: options.cursor ? undefined : PAGE_TENANTS,
      }),
    getSpendLimit: (api, options) => api.getOrganizationSpendLimit(id, options),
    putSpendLimit: (api, limit, ifMatch) => api.putOrganizationSpendLimit(id, limit, { ifMatch }),
    deleteSpendLimit: (api, ifMatch) => api.deleteOrganizationSpendLimit(id, { ifMatch }),
  };
}
