import type { Tenant, Versioned } from "tessera-sdk";
import { cache } from "../../api/cache";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";

/** The page's tenant with its ETag. */
export function useVersionedTenant(): Read<Versioned<Tenant>> {
  const { id } = useTenant();
  return useRead(["getTenant", id], (api, signal) => api.getTenant(id, { signal }));
}

/** All forms of the settings share one ETag. Without this, a quick second change would conflict with the first. */
export function rememberTenant(written: Versioned<Tenant>): void {
  cache.setQueryData(["getTenant", written.data.id], written);
}

export interface TenantProps {
  tenant: Tenant;
  etag: string;
}
