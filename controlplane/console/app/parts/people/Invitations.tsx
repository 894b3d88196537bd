import { Mail } from "lucide-react";
import type { ReactNode } from "react";
import type { Invitation, Tessera } from "tessera-sdk";
import type { List } from "../../api/list";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { titleOfRole } from "./roles";

interface Props {
  list: List<Invitation>;
  /** The scope for withdrawing one. */
  needs: string;
  withdraw: (api: Tessera, id: string) => Promise<unknown>;
}

/** The invitations to an organization or to the platform that nobody has accepted yet. */
export function Invitations({ list, needs, withdraw }: Props): ReactNode {
  const columns: readonly Column<Invitation>[] = [
    { title: "Email", cell: ({ email }) => email },
    { title: "Role", width: "w-48", from: "sm", cell: ({ role }) => titleOfRole(role) },
    { title: "Link", width: "w-40", from: "lg", cell: ({ mailed }) => (mailed ? "Emailed" : "Shared manually") },
    { title: "Expires", width: "w-32", from: "md", cell: ({ expires_at }) => <Time at={expires_at} /> },
    {
      title: "Actions",
      width: "w-28",
      isActions: true,
      cell: ({ id, email }) => (
        <ConfirmButton
          label="Revoke"
          title="Revoke this invitation?"
          variant="quiet"
          isSmall
          needs={needs}
          send={(api) => withdraw(api, id)}
          done="Invitation revoked."
        >
          <p className="wrap-anywhere">The link for {email} will stop working. You can send a new invitation later.</p>
        </ConfirmButton>
      ),
    },
  ];
  return (
    <ListTable
      label="Invitations"
      list={list}
      columns={columns}
      rowKey={({ id }) => id}
      empty={
        <Empty icon={Mail} title="No pending invitations">
          Invitations appear here until accepted, and expire after 7 days.
        </Empty>
      }
    />
  );
}
