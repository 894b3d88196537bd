import type { OrganizationLimits, Versioned } from "tessera-sdk";
import { type Read, type ReadOptions, useRead } from "../../api/read";

export function useOrganizationLimits(id: string, options?: ReadOptions): Read<Versioned<OrganizationLimits>> {
  return useRead(
    ["getOrganizationLimits", id, "versioned"],
    (api, signal) => api.getOrganizationLimits(id, { signal }),
    options,
  );
}
