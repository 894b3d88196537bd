import { Users } from "lucide-react";
import type { ReactNode } from "react";
import type { Member } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { Invitations } from "../../parts/people/Invitations";
import { InvitePanel } from "../../parts/people/InvitePanel";
import { useIsCaller } from "../../parts/people/isCaller";
import { MEMBER_ROLES, titleOfRole } from "../../parts/people/roles";
import { SecondFactorState } from "../../parts/second-factor/SecondFactorState";
import { Badge } from "../../ui/Badge";
import { Empty } from "../../ui/Empty";
import { Fact, Facts } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { NewLink } from "../../ui/NewLink";
import { Card, Page, Section } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { MemberPanel } from "./MemberPanel";
import { useGivableRoles } from "./rights";
import { TwoFactorRequirement } from "./TwoFactorRequirement";

export function MembersPage(): ReactNode {
  const { id } = useOrganization();
  const [user, setUser] = useSearchParam("member");
  const [isNew, setIsNew] = useSearchParam("new");
  const roles = useGivableRoles();
  const members = useList(["listMembers", id], (api, options) => api.listMembers(id, options));
  const invitations = useList(["listInvitations", id], (api, options) => api.listInvitations(id, options), {
    cursorParam: "invitations_cursor",
  });
  return (
    <Page
      title="Members"
      description="Manage who has access to this organization. Roles apply to all its tenants."
      actions={
        <NewLink variant="primary" needs="members:write">
          Invite member
        </NewLink>
      }
    >
      <ListTable
        label="Members"
        list={members}
        columns={COLUMNS}
        rowKey={(member) => member.user}
        rowLink={(member) => searchLink({ member: member.user })}
        empty={
          <Empty icon={Users} title="No members yet" action={<NewLink needs="members:write">Send invitation</NewLink>}>
            Invite an owner first, who can then invite the others.
          </Empty>
        }
      />
      <Section title="Invitations">
        <Invitations
          list={invitations}
          needs="members:write"
          withdraw={(api, invitation) => api.deleteInvitation(id, invitation)}
        />
      </Section>
      <TwoFactorRequirement />
      <Section title="Roles" description="Each role includes the permissions of the one above it.">
        <Card>
          <Facts>
            {MEMBER_ROLES.map(({ value, label, hint }) => (
              <Fact key={value} name={label}>
                {hint}
              </Fact>
            ))}
          </Facts>
        </Card>
      </Section>
      {isNew !== undefined && (
        <InvitePanel
          title="Invite member"
          needs="members:write"
          roles={roles}
          proposedRole="developer"
          invite={(api, body) => api.createInvitation(id, body)}
          onClose={() => setIsNew(undefined)}
        />
      )}
      {user !== undefined && <MemberPanel key={user} user={user} onClose={() => setUser(undefined)} />}
    </Page>
  );
}

const COLUMNS: readonly Column<Member>[] = [
  { title: "Name", cell: (member) => <MemberName member={member} /> },
  { title: "Email", from: "sm", cell: ({ email }) => email },
  { title: "Role", width: "w-32 @lg:w-48", cell: ({ role }) => titleOfRole(role) },
  { title: "Two-factor", width: "w-28", from: "md", cell: (member) => <SecondFactorState of={member} /> },
  { title: "Joined", width: "w-32", from: "md", cell: ({ created_at }) => <Time at={created_at} /> },
];

function MemberName({ member }: { member: Member }): ReactNode {
  return (
    <>
      <span className="mr-1">{visible(member.name)}</span> {useIsCaller(member.user) && <Badge>You</Badge>}
    </>
  );
}
