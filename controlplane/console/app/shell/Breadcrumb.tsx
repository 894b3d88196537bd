import { Link } from "@tanstack/react-router";
import { ChevronRight } from "lucide-react";
import type { ReactNode } from "react";
import { useHasScope } from "../api/context";
import { useRead } from "../api/read";
import { visible } from "../format/text";

const LINK = "py-1 text-muted hover:text-ink";

/** Shows whose tenant this is, and leads to the organization's pages that people look for inside a tenant. */
export function Breadcrumb({ organization: id, tenant }: { organization: string; tenant: string }): ReactNode {
  const organization = useRead(["organization", id], (api, signal) => api.getOrganization(id, { signal })).data?.data;
  const params = { organization: organization?.slug ?? id };
  const seesMembers = useHasScope("members:read");
  const seesInvoices = useHasScope("billing:read");
  return (
    <nav aria-label="Breadcrumb" className="ml-60 border-b max-lg:hidden">
      <div className="mx-auto flex h-10 max-w-6xl items-center gap-5 px-8">
        <div className="flex min-w-0 grow items-center gap-1.5">
          <Link to="/organizations/$organization" params={params} className={`${LINK} truncate`}>
            {organization ? visible(organization.name) : "Organization"}
          </Link>
          <ChevronRight className="size-4 shrink-0 text-muted" />
          <span className="truncate font-medium">{tenant}</span>
        </div>
        {seesMembers && (
          <Link to="/organizations/$organization/members" params={params} className={LINK}>
            Members
          </Link>
        )}
        {seesInvoices && (
          <Link to="/organizations/$organization/billing" params={params} className={LINK}>
            Invoices
          </Link>
        )}
      </div>
    </nav>
  );
}
