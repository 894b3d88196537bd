import { useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { visible } from "../../format/text";
import { ConfirmButton } from "../../ui/ConfirmButton";

interface Props {
  organization: { id: string; name: string };
  user: string;
  isSmall?: boolean;
}

export function LeaveButton({ organization, user, isSmall }: Props): ReactNode {
  const navigate = useNavigate();
  return (
    <ConfirmButton
      label="Leave"
      title={`Leave ${visible(organization.name)}?`}
      variant={isSmall ? "quiet" : "danger"}
      isSmall={isSmall}
      send={(api) => api.deleteMember(organization.id, user)}
      done="You have left the organization."
      onDone={() => navigate({ to: "/account" })}
    >
      <p>You will lose access to all its tenants and need a new invitation to rejoin.</p>
      <p>If you are the only owner, make another member an owner first.</p>
    </ConfirmButton>
  );
}
