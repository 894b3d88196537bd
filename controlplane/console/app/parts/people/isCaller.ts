import { useCaller } from "../../api/context";

/** Whether a user is the one who uses the console. */
export function useIsCaller(user: string): boolean {
  const caller = useCaller();
  return caller.kind === "user" && caller.user.id === user;
}
