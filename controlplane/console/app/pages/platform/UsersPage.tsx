import { Users } from "lucide-react";
import type { ReactNode } from "react";
import type { User } from "tessera-sdk";
import { useList } from "../../api/list";
import { searchLink, useFilter, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { Invitations } from "../../parts/people/Invitations";
import { InvitePanel } from "../../parts/people/InvitePanel";
import { PLATFORM_ROLES, titleOfRole } from "../../parts/people/roles";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { NewLink } from "../../ui/NewLink";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import type { Column } from "../../ui/Table";
import { Tabs } from "../../ui/Tabs";
import { Time } from "../../ui/Time";
import { UserPanel, UserState } from "./users/UserPanel";

const COLUMNS: readonly Column<User>[] = [
  { title: "Email", cell: ({ email }) => email },
  { title: "Name", from: "md", cell: ({ name }) => visible(name) },
  {
    title: "Platform role",
    width: "w-48",
    from: "sm",
    cell: ({ platform_role }) => (platform_role ? titleOfRole(platform_role) : <None />),
  },
  { title: "Status", width: "w-28", cell: (user) => <UserState user={user} /> },
  { title: "Created", width: "w-32", from: "lg", cell: ({ created_at }) => <Time at={created_at} /> },
];

export function UsersPage(): ReactNode {
  const [id, setId] = useSearchParam("user");
  const [isNew, setIsNew] = useSearchParam("new");
  return (
    <Page
      title="Users"
      description="All accounts, including organization members and platform staff."
      actions={
        <NewLink variant="primary" needs="users:write">
          Invite staff
        </NewLink>
      }
    >
      <Tabs
        label="User views"
        tabs={[
          { id: "users", title: "Accounts", content: <UserList /> },
          { id: "invitations", title: "Staff invitations", content: <PlatformInvitations /> },
        ]}
      />
      {isNew !== undefined && (
        <InvitePanel
          title="Invite staff"
          needs="users:write"
          roles={PLATFORM_ROLES}
          proposedRole="platform-viewer"
          invite={(api, body) => api.createPlatformInvitation(body)}
          onClose={() => setIsNew(undefined)}
        />
      )}
      {id !== undefined && <UserPanel key={id} id={id} onClose={() => setId(undefined)} />}
    </Page>
  );
}

function UserList(): ReactNode {
  const [q, setQ] = useFilter("q");
  const list = useList(["listUsers", q], (api, options) => api.listUsers({ ...options, q: q.trim() || undefined }));
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <SearchBox label="Search by email or name" value={q} onChange={setQ} />
      </Toolbar>
      <ListTable
        label="Users"
        list={list}
        isFiltered={q !== ""}
        columns={COLUMNS}
        rowKey={({ id }) => id}
        rowLink={({ id }) => searchLink({ user: id })}
        empty={
          <Empty icon={Users} title="No users yet" action={<NewLink needs="users:write">Send invitation</NewLink>}>
            Invite yourself as an administrator to sign in without an API key.
          </Empty>
        }
      />
    </div>
  );
}

function PlatformInvitations(): ReactNode {
  const list = useList(["listPlatformInvitations"], (api, options) => api.listPlatformInvitations(options));
  return <Invitations list={list} needs="users:write" withdraw={(api, id) => api.deletePlatformInvitation(id)} />;
}
