import type { ReactNode } from "react";
import type { AuditActor } from "tessera-sdk";
import { Badge } from "../../ui/Badge";
import { titleOfActor } from "./deeds";

/** A key may be named like a person, so it is marked. */
export function Actor({ actor }: { actor: AuditActor }): ReactNode {
  return (
    <>
      {actor.type === "api_key" && (
        <span className="mr-1.5">
          <Badge>API key</Badge>
        </span>
      )}
      {titleOfActor(actor)}
    </>
  );
}
