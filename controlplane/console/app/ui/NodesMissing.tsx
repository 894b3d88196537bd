import type { ReactNode } from "react";
import { Notice } from "./Notice";

/** Says that an answer is not whole, if `count` is above 0. `consequence` is such as "clients may be missing here". */
export function NodesMissing({ count = 0, consequence }: { count?: number; consequence: string }): ReactNode {
  if (count === 0) return null;
  return <Notice tone="warn">Part of the broker did not respond, so {consequence}.</Notice>;
}
