import { ScrollText } from "lucide-react";
import type { ReactNode } from "react";
import type { PlatformRole, Tessera, User } from "tessera-sdk";
import { useRead } from "../../../api/read";
import { visible } from "../../../format/text";
import { Email } from "../../../parts/people/Email";
import { useIsCaller } from "../../../parts/people/isCaller";
import { PLATFORM_ROLES } from "../../../parts/people/roles";
import { SecondFactorState } from "../../../parts/second-factor/SecondFactorState";
import { Status } from "../../../ui/Badge";
import { ButtonLink } from "../../../ui/Button";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Copyable } from "../../../ui/Copy";
import { useDraft } from "../../../ui/draft";
import { Fact, Facts, None } from "../../../ui/Facts";
import { Form } from "../../../ui/Form";
import { type Choice, RadioField } from "../../../ui/fields";
import { Loaded } from "../../../ui/Loaded";
import { Panel } from "../../../ui/Modal";
import { Notice } from "../../../ui/Notice";
import { Toolbar } from "../../../ui/Page";
import { Time } from "../../../ui/Time";
import { WriteButton } from "../../../ui/WriteButton";
import { DeleteUserButton, ResetTwoFactorButton } from "./removals";
import { UserLinks } from "./UserLinks";

export function UserState({ user }: { user: User }): ReactNode {
  return user.blocked ? <Status tone="bad">Blocked</Status> : <Status tone="good">Active</Status>;
}

export function UserPanel({ id, onClose }: { id: string; onClose: () => void }): ReactNode {
  const read = useRead(["getUser", id], (api, signal) => api.getUser(id, { signal }), { isKept: false });
  return (
    <Panel kind="User" title={read.data?.data.email ?? id} onClose={onClose}>
      <Loaded read={read}>
        {({ data: user, etag }) => (
          <>
            <Facts>
              <Fact name="Name">{visible(user.name)}</Fact>
              <Fact name="Email">
                <Email of={user} />
              </Fact>
              <Fact name="Status">
                <UserState user={user} />
              </Fact>
              <Fact name="Password">{user.has_password ? "Set" : <None />}</Fact>
              <Fact name="Two-factor">
                <SecondFactorState of={user} />
              </Fact>
              <Fact name="Created">
                <Time at={user.created_at} />
              </Fact>
              <Fact name="ID">
                <Copyable text={user.id} />
              </Fact>
            </Facts>
            <Toolbar>
              <ButtonLink
                icon={ScrollText}
                needs="audit:read"
                link={{ to: "/platform/audit-log", search: { actor: user.id } }}
              >
                View activity
              </ButtonLink>
              <BlockButton user={user} />
              {user.has_second_factor && <ResetTwoFactorButton user={user} />}
              <DeleteUserButton user={user} onDone={onClose} />
            </Toolbar>
            {/* Blocking changes the ETag too, so the form begins anew with each change of the user. */}
            <PlatformRoleForm key={etag} {...{ user, etag }} />
            {!user.blocked && <UserLinks user={user} />}
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function BlockButton({ user }: { user: User }): ReactNode {
  const isCaller = useIsCaller(user.id);
  const send = (api: Tessera): Promise<unknown> => api.updateUser(user.id, { blocked: !user.blocked });
  if (user.blocked) {
    return (
      <WriteButton needs="users:write" send={send} done="User unblocked.">
        Unblock
      </WriteButton>
    );
  }
  return (
    <ConfirmButton label="Block" title="Block this user?" needs="users:write" send={send} done="User blocked.">
      <p className="wrap-anywhere">
        {user.email} will be signed out and cannot sign in. Links they created stop working, but their API keys keep
        working.
      </p>
      {isCaller && <Notice tone="warn">This is your own account. Only someone else can unblock it.</Notice>}
    </ConfirmButton>
  );
}

const ROLES: readonly Choice<PlatformRole | "">[] = [
  { value: "", label: "None", hint: "Can access only their own organizations." },
  ...PLATFORM_ROLES,
];

function PlatformRoleForm({ user, etag }: { user: User; etag: string }): ReactNode {
  const [draft, bind] = useDraft<{ platform_role: PlatformRole | "" }>({ platform_role: user.platform_role ?? "" });
  const isCaller = useIsCaller(user.id);
  return (
    <Form
      submit="Save role"
      needs="users:write"
      send={(api) => api.updateUser(user.id, { platform_role: draft.platform_role || null }, { ifMatch: etag })}
      done="Role saved."
    >
      <RadioField
        label="Platform role"
        hint={
          isCaller
            ? "This is your own account. If you lower your role, only someone else can raise it again."
            : undefined
        }
        choices={ROLES}
        {...bind("platform_role")}
      />
    </Form>
  );
}
