import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { Mono } from "../../ui/Mono";

/** The largest page of the API. */
const SLUGS_MAX = 500;

/**
 * The slug of an organization of which a row has only the id. All rows share one request for one page of the
 * organizations, so one beyond that page is shown by its id.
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
  return read.isLoading ? null : <Mono text={read.data?.get(id) ?? id} />;
}
