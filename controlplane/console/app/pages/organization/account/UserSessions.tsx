import type { ReactNode } from "react";
import type { Me, UserSession } from "tessera-sdk";
import { useList } from "../../../api/list";
import { visible } from "../../../format/text";
import { Badge } from "../../../ui/Badge";
import { ListTable } from "../../../ui/ListTable";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import type { Column } from "../../../ui/Table";
import { Time } from "../../../ui/Time";
import { WriteButton } from "../../../ui/WriteButton";
import { titleOfAgent } from "./browsers";

const COLUMNS: readonly Column<UserSession>[] = [
  {
    title: "Browser",
    cell: ({ user_agent }) => <span title={visible(user_agent)}>{titleOfAgent(user_agent)}</span>,
  },
  { title: "IP address", from: "sm", cell: ({ address }) => <Mono text={address} /> },
  { title: "Signed in", width: "w-28", from: "md", cell: ({ created_at }) => <Time at={created_at} /> },
  { title: "Last used", width: "w-26", cell: ({ last_used_at }) => <Time at={last_used_at} /> },
  {
    title: "Actions",
    width: "w-26",
    isActions: true,
    cell: ({ id, current }) =>
      current ? (
        <Badge>This session</Badge>
      ) : (
        <WriteButton variant="quiet" isSmall send={(api) => api.deleteUserSession(id)} done="Session signed out.">
          Sign out
        </WriteButton>
      ),
  },
];

export function UserSessions({ user }: { user: Me }): ReactNode {
  const list = useList(["listUserSessions", user.id], (api, options) => api.listUserSessions(options));
  return (
    <Section title="Active sessions" description="If you do not recognize a session, change your password.">
      <ListTable label="User sessions" list={list} columns={COLUMNS} rowKey={({ id }) => id} />
    </Section>
  );
}
