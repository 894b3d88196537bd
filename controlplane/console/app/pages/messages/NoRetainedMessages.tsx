import { Pin, Plus } from "lucide-react";
import type { ReactNode } from "react";
import { searchLink } from "../../api/search";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";

export function NoRetainedMessages(): ReactNode {
  const action = (
    <ButtonLink icon={Plus} needs="messages:write" link={searchLink({ new: "" })}>
      Create retained message
    </ButtonLink>
  );
  return (
    <Empty icon={Pin} title="No retained messages" action={action}>
      Messages published with the retain flag appear here. Use them for state, such as the latest reading or a
      configuration.
    </Empty>
  );
}
