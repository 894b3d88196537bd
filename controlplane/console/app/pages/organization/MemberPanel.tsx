import { ScrollText } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Member } from "tessera-sdk";
import { useHasScope, useOrganization } from "../../api/context";
import { useRead } from "../../api/read";
import { visible } from "../../format/text";
import { Email } from "../../parts/people/Email";
import { useIsCaller } from "../../parts/people/isCaller";
import { titleOfRole } from "../../parts/people/roles";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useDraft } from "../../ui/draft";
import { Fact, Facts } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { RadioField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Toolbar } from "../../ui/Page";
import { Time } from "../../ui/Time";
import { LeaveButton } from "./LeaveButton";
import { OWNER_SCOPE, useGivableRoles } from "./rights";

export function MemberPanel({ user, onClose }: { user: string; onClose: () => void }): ReactNode {
  const { id } = useOrganization();
  const read = useRead(["getMember", id, user], (api, signal) => api.getMember(id, user, { signal }), {
    isKept: false,
  });
  return (
    <Panel kind="Member" title={read.data?.data.email ?? user} onClose={onClose}>
      <Loaded read={read}>{({ data, etag }) => <MemberDetails member={data} {...{ etag, onClose }} />}</Loaded>
    </Panel>
  );
}

interface Props {
  member: Member;
  etag: string;
  onClose: () => void;
}

function MemberDetails(props: Props): ReactNode {
  const { member, onClose } = props;
  const organization = useOrganization();
  const isCaller = useIsCaller(member.user);
  const needs = member.role === "owner" ? OWNER_SCOPE : "members:write";
  return (
    <>
      <Facts>
        <Fact name="Name">{visible(member.name)}</Fact>
        <Fact name="Email">
          <Email of={member} />
        </Fact>
        <Fact name="Role">{titleOfRole(member.role)}</Fact>
        <Fact name="Joined">
          <Time at={member.created_at} />
        </Fact>
      </Facts>
      <Toolbar>
        <ButtonLink
          icon={ScrollText}
          needs="audit:read"
          link={{
            to: "/organizations/$organization/audit-log",
            params: { organization: organization.slug },
            search: { actor: member.user },
          }}
        >
          View activity
        </ButtonLink>
        {isCaller ? (
          <LeaveButton organization={organization} user={member.user} />
        ) : (
          <ConfirmButton
            label="Remove"
            title="Remove this member?"
            needs={needs}
            send={(api) => api.deleteMember(organization.id, member.user)}
            done="Member removed."
            onDone={onClose}
          >
            <p className="wrap-anywhere">
              {member.email} loses access immediately, and their pending invitations are revoked.
            </p>
            <p>API keys, credentials and integrations they created keep working. Delete any they have access to.</p>
          </ConfirmButton>
        )}
      </Toolbar>
      {useHasScope(needs) && <RoleForm {...props} />}
    </>
  );
}

function RoleForm({ member, etag, onClose }: Props): ReactNode {
  const { id } = useOrganization();
  const [ifMatch] = useState(etag);
  const [draft, bind] = useDraft({ role: member.role });
  return (
    <Form
      submit="Change role"
      send={(api) => api.updateMember(id, member.user, draft, { ifMatch })}
      done="Role changed."
      onDone={onClose}
    >
      <RadioField
        label="New role"
        hint="Takes effect immediately. Lowering a role revokes the member's pending invitations."
        choices={useGivableRoles()}
        {...bind("role")}
      />
    </Form>
  );
}
