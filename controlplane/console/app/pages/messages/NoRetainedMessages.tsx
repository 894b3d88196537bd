import { Pin, Plus } from "lucide-react";
import type { ReactNode } from "react";
import { searchLink } from "../../api/search";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";

export function NoRetainedMessages(): ReactNode {
  const action = (
    <ButtonLink icon={Plus} needs="messages:write" link={searchLink({ new: "" })}>
      Set the first message
    </ButtonLink>
  );
  return (
    <Empty icon={Pin} title="No retained messages" action={action}>
      A message that a device publishes with the retain flag stays here. That suits a state, such as the last reading or
      a configuration.
    </Empty>
  );
}
