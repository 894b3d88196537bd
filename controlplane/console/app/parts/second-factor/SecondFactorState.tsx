import type { ReactNode } from "react";
import { Status } from "../../ui/Badge";

export function SecondFactorState({ of }: { of: { has_second_factor?: boolean } }): ReactNode {
  return of.has_second_factor ? <Status tone="good">On</Status> : <Status tone="neutral">Off</Status>;
}
