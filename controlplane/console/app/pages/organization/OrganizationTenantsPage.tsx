import type { ReactNode } from "react";
import { platformScopes } from "../../api/caller";
import { useCaller, useOrganization } from "../../api/context";
import { useList } from "../../api/list";
import { useFilter, useSearchParam } from "../../api/search";
import { formatCount } from "../../format/numbers";
import { useOrganizationLimits } from "../../parts/organizations/limits";
import { HEALTH_READ } from "../../parts/tenants/health";
import { NewTenantPanel } from "../../parts/tenants/NewTenantPanel";
import { TenantTable } from "../../parts/tenants/TenantTable";
import { NewLink } from "../../ui/NewLink";
import { Notice } from "../../ui/Notice";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";

export function OrganizationTenantsPage(): ReactNode {
  const { id } = useOrganization();
  const [q, setQ] = useFilter("q");
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(
    ["listTenants", id, q],
    (api, options) => api.listTenants({ ...options, organization: id, q: q.trim() || undefined, health: true }),
    HEALTH_READ,
  );
  const limitsRead = useOrganizationLimits(id);
  const limits = limitsRead.data?.data;
  // The limits of an organization do not bind the platform.
  const isBound = !platformScopes(useCaller()).includes("tenants:create");
  const isWhole = q === "" && !list.back && !list.next && !list.read.isPlaceholderData;
  const count = isWhole ? list.read.data?.data.length : undefined;
  const most = limits?.tenants;
  return (
    <Page
      title="Tenants"
      isLive
      description="Each tenant is an isolated MQTT broker with its own devices, topics and limits."
      actions={
        <NewLink variant="primary" needs="tenants:create">
          New tenant
        </NewLink>
      }
    >
      <div className="flex flex-col gap-3">
        <Toolbar>
          <SearchBox label="Search by name" value={q} onChange={setQ} />
          {most != null && <p className="ml-auto text-muted">{allowanceOf(count, most)}</p>}
        </Toolbar>
        <TenantTable
          list={list}
          isFiltered={q !== ""}
          emptyAction={<NewLink needs="tenants:create">Create tenant</NewLink>}
        />
        {most != null && count !== undefined && count >= most && (
          <Notice title="Tenant limit reached">Delete a tenant, or contact support to raise the limit.</Notice>
        )}
      </div>
      {isNew !== undefined && !limitsRead.isPending && (
        <NewTenantPanel
          organization={id}
          allowedPlans={isBound ? limits?.plans : undefined}
          onClose={() => setIsNew(undefined)}
        />
      )}
    </Page>
  );
}

/** `count` is known only while the whole list is shown. */
function allowanceOf(count: number | undefined, most: number): string {
  return `${count === undefined ? "Up to" : `${count} of`} ${formatCount(most, "tenant")}`;
}
