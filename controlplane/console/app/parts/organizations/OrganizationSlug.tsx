import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { Mono } from "../../ui/Mono";

/** The largest page of the API. */
const SLUGS_MAX = 500;

/**
 * The slug of an organization of which a row has only the id. All rows share one request for one page of the
 * organizations. Only one beyond that page needs a request of its own.
 */
export function OrganizationSlug({ id }: { id: string }): ReactNode {
  const read = useRead(
    ["listOrganizations", "slugs by id"],
    async (api, signal) => {
      const { data } = await api.listOrganizations({ limit: SLUGS_MAX, signal }).page();
      return new Map(data.map((organization) => [organization.id, organization.slug]));
    },
    { enabled: useHasScope("organizations:read") },
  );
  const listed = read.data?.get(id);
  const own = useRead(["organization", id], (api, signal) => api.getOrganization(id, { signal }), {
    enabled: read.isSuccess && listed === undefined,
  });
  return read.isLoading || own.isLoading ? null : <Mono text={listed ?? own.data?.data.slug ?? id} />;
}
