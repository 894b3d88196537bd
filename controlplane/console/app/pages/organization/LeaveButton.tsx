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
      <p>You lose access to all of its tenants, and need a new invitation to come back.</p>
      <p>The last owner cannot leave, and must first make another member an owner.</p>
    </ConfirmButton>
  );
}
