import { type ReactNode, useId } from "react";
import type { TenantStatus } from "tessera-sdk";
import { useList } from "../../api/list";
import { useFilter, useSearchParam } from "../../api/search";
import { OrganizationSuggestions } from "../../parts/organizations/OrganizationSuggestions";
import { HEALTH_READ } from "../../parts/tenants/health";
import { NewTenantPanel } from "../../parts/tenants/NewTenantPanel";
import { TenantTable } from "../../parts/tenants/TenantTable";
import type { Choice } from "../../ui/fields";
import { NewLink } from "../../ui/NewLink";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Segments } from "../../ui/Segments";

const STATUSES: readonly Choice<TenantStatus | "">[] = [
  { value: "", label: "All" },
  { value: "active", label: "Active" },
  { value: "suspended", label: "Suspended" },
];

export function PlatformTenantsPage(): ReactNode {
  const [q, setQ] = useFilter("q");
  const [label, setLabel] = useFilter("label");
  const [organization, setOrganization] = useFilter("organization");
  const [statusText, setStatus] = useFilter("status");
  const [isNew, setIsNew] = useSearchParam("new");
  const suggestions = useId();
  const status = STATUSES.find(({ value }) => value === statusText)?.value ?? "";
  const query = {
    q: q.trim() || undefined,
    label: label.trim() || undefined,
    organization: organization.trim() || undefined,
    status: status || undefined,
  };
  const list = useList(
    ["listTenants", "platform", query],
    (api, options) => api.listTenants({ ...query, ...options, health: true }),
    HEALTH_READ,
  );
  return (
    <Page
      title="All tenants"
      isLive
      description="Open a tenant to override its limits, change its plan or suspend it."
      actions={
        <NewLink variant="primary" needs="tenants:create">
          New tenant
        </NewLink>
      }
    >
      <div className="flex flex-col gap-3">
        <Toolbar>
          <SearchBox label="Search by name" value={q} onChange={setQ} />
          <SearchBox label="Organization" list={suggestions} value={organization} onChange={setOrganization} />
          <OrganizationSuggestions id={suggestions} typed={organization} />
          <SearchBox label="Label=value" value={label} onChange={setLabel} />
          <Segments<TenantStatus | ""> label="Status" choices={STATUSES} value={status} onChange={setStatus} />
        </Toolbar>
        <TenantTable
          list={list}
          isFiltered={Object.values(query).some((value) => value !== undefined)}
          showsOwner
          emptyAction={<NewLink needs="tenants:create">Create tenant</NewLink>}
        />
      </div>
      {isNew !== undefined && <NewTenantPanel onClose={() => setIsNew(undefined)} />}
    </Page>
  );
}
