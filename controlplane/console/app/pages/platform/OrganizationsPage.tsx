import { Building2 } from "lucide-react";
import type { ReactNode } from "react";
import type { Organization } from "tessera-sdk";
import { useList } from "../../api/list";
import { searchLink, useFilter, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { Status } from "../../ui/Badge";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { NewLink } from "../../ui/NewLink";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { NewOrganizationPanel } from "./organizations/NewOrganizationPanel";
import { OrganizationPanel } from "./organizations/OrganizationPanel";

const COLUMNS: readonly Column<Organization>[] = [
  { title: "Name", cell: ({ name }) => visible(name) },
  { title: "Short name", cell: ({ slug }) => <Mono text={slug} /> },
  {
    title: "Status",
    width: "w-32",
    cell: ({ suspension_reason }) =>
      suspension_reason ? <Status tone="warn">Suspended</Status> : <Status tone="good">Active</Status>,
  },
  { title: "Created", width: "w-32", from: "sm", cell: ({ created_at }) => <Time at={created_at} /> },
];

export function OrganizationsPage(): ReactNode {
  const [q, setQ] = useFilter("q");
  const [slug, setSlug] = useSearchParam("organization");
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(["listOrganizations", q], (api, options) =>
    api.listOrganizations({ ...options, q: q.trim() || undefined }),
  );
  return (
    <Page
      title="Organizations"
      description="An organization is a customer. It manages its own tenants and members, within the limits that you set."
      actions={
        <NewLink variant="primary" needs="organizations:write">
          New organization
        </NewLink>
      }
    >
      <div className="flex flex-col gap-3">
        <Toolbar>
          <SearchBox label="Search by name" value={q} onChange={setQ} />
        </Toolbar>
        <ListTable
          label="Organizations"
          list={list}
          isFiltered={q !== ""}
          columns={COLUMNS}
          rowKey={({ id }) => id}
          rowLink={(organization) => searchLink({ organization: organization.slug })}
          empty={
            <Empty
              icon={Building2}
              title="No organizations yet"
              action={<NewLink needs="organizations:write">Create organization</NewLink>}
            >
              Create one and invite its owner, or open sign-up so that customers create their own.
            </Empty>
          }
        />
      </div>
      {isNew !== undefined && <NewOrganizationPanel onClose={() => setIsNew(undefined)} />}
      {slug !== undefined && <OrganizationPanel key={slug} slug={slug} onClose={() => setSlug(undefined)} />}
    </Page>
  );
}
