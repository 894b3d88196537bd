import type { ReactNode } from "react";
import { useHasScope } from "../api/context";
import { useRead } from "../api/read";
import { visible } from "../format/text";
import { Notice } from "../ui/Notice";

/** Stands on each page of a suspended organization and of its tenants. A key of a tenant may not read the reason. */
export function OrganizationSuspensionBanner({ id }: { id: string }): ReactNode {
  const read = useRead(["organization", id], (api, signal) => api.getOrganization(id, { signal }), {
    enabled: useHasScope("organizations:read"),
  });
  const reason = read.data?.data.suspension_reason;
  return (
    <div className="mx-auto w-full max-w-6xl px-4 pt-6 sm:px-8 print:hidden">
      <Notice tone="warn" title="This organization is suspended">
        {reason && <p>Reason: {visible(reason)}</p>}
        <p>
          Devices cannot connect. Your data is kept, and invoices remain available. Contact support to restore service.
        </p>
      </Notice>
    </div>
  );
}
