import { platformScopes } from "../../api/caller";
import { useCaller } from "../../api/context";

/** Whether the caller may set credits, credit limits and customer ids. An owner has the same scope, but not on the platform. */
export function useIsOperator(): boolean {
  return platformScopes(useCaller()).includes("billing:write");
}
