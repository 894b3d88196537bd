import type { Template, TemplatePut, Tessera, Versioned } from "tessera-sdk";
import { cache } from "../../api/cache";
import { useOrganization } from "../../api/context";
import { type Read, useRead } from "../../api/read";
import { documentOf } from "./document";

export type Version = Versioned<Template>;

export const WRITE_SCOPE = "tenants:write";

export function useTemplate(name: string): Read<Version> {
  const { id } = useOrganization();
  return useRead(["getTemplate", id, name], (api, signal) => api.getTemplate(id, name, { signal }), { isKept: false });
}

interface Writer {
  /** Replaces the members that `change` has, unless somebody has changed the template since `base`. */
  save: (api: Tessera, base: Version, change: TemplatePut, force?: boolean) => Promise<Version>;
  /** All forms of a template share one ETag. Without this, a quick second change would conflict with the first. */
  remember: (written: Version) => void;
}

export function useWriter(): Writer {
  const { id } = useOrganization();
  return {
    save: (api, { data, etag }, change, force) =>
      api.putTemplate(id, data.name, { ...documentOf(data), ...change }, { ifMatch: etag, force }),
    remember: (written) => void cache.setQueryData(["getTemplate", id, written.data.name], written),
  };
}
