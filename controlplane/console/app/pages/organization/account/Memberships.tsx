import { Link, useNavigate } from "@tanstack/react-router";
import { Building2 } from "lucide-react";
import type { ReactNode } from "react";
import type { Me, Membership } from "tessera-sdk";
import { changeCaller } from "../../../api/caller";
import { visible } from "../../../format/text";
import { titleOfRole } from "../../../parts/people/roles";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { Empty } from "../../../ui/Empty";
import { Section } from "../../../ui/Page";
import { type Column, Table } from "../../../ui/Table";
import { WriteButton } from "../../../ui/WriteButton";
import { LeaveButton } from "../LeaveButton";

export function Memberships({ user }: { user: Me }): ReactNode {
  const columns: readonly Column<Membership>[] = [
    {
      title: "Name",
      cell: ({ name, slug }) => (
        <Link to="/organizations/$organization" params={{ organization: slug }} className="link">
          {visible(name)}
        </Link>
      ),
    },
    { title: "Your role", width: "w-32", cell: ({ role }) => titleOfRole(role) },
    {
      title: "Actions",
      width: "w-22",
      isActions: true,
      cell: ({ organization: id, name }) => <LeaveButton organization={{ id, name }} user={user.id} isSmall />,
    },
  ];
  // The notice above the page names the organizations that this session cannot open.
  if (user.memberships.length === 0 && user.unmet_requirements?.length) return null;
  return (
    <Section title="Organizations">
      <Table
        label="Organizations"
        columns={columns}
        rows={user.memberships}
        rowKey={({ organization }) => organization}
        empty={
          <Empty icon={Building2} title="No organizations" action={<SignUpButton user={user} />}>
            Ask an owner or administrator to invite {user.email}.
          </Empty>
        }
      />
    </Section>
  );
}

/** It signs out first: a provider would otherwise only be joined to the account. */
function SignUpButton({ user }: { user: Me }): ReactNode {
  const navigate = useNavigate();
  const isOpen = useSignInOptions().data?.sign_up;
  if (!isOpen || user.platform_role || user.unmet_requirements?.length) return null;
  const leave = async (): Promise<void> => {
    await navigate({ to: "/sign-up" });
    await changeCaller();
  };
  return (
    <WriteButton changesNothing send={(api) => api.signOut()} onDone={leave}>
      Sign up with your own organization
    </WriteButton>
  );
}
