import type { MemberRole } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { MEMBER_ROLES } from "../../parts/people/roles";
import type { Choice } from "../../ui/fields";

/** Of the roles of members, only that of an owner has this scope. */
export const OWNER_SCOPE = "organizations:write";

/** Nobody gives more than they have. */
export function useGivableRoles(): readonly Choice<MemberRole>[] {
  const isOwner = useHasScope(OWNER_SCOPE);
  return MEMBER_ROLES.filter(({ value }) => isOwner || value !== "owner");
}
