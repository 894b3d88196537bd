import type { MemberRole, PlatformRole } from "tessera-sdk";
import type { Choice } from "../../ui/fields";

export const MEMBER_ROLES: readonly Choice<MemberRole>[] = [
  { value: "viewer", label: "Viewer", hint: "Read-only access to tenants, clients and usage. Cannot read messages." },
  {
    value: "developer",
    label: "Developer",
    hint: "Can also configure tenants, read and publish messages, and view the audit log.",
  },
  {
    value: "admin",
    label: "Administrator",
    hint: "Can also create and delete tenants, manage members and organization API keys, and view invoices.",
  },
  {
    value: "owner",
    label: "Owner",
    hint: "Can also change plans, set spend limits, add owners, and edit or delete the organization.",
  },
];

export const PLATFORM_ROLES: readonly Choice<PlatformRole>[] = [
  {
    value: "platform-viewer",
    label: "Platform viewer",
    hint: "Read-only access to all customers and the cluster. Cannot read messages.",
  },
  {
    value: "platform-admin",
    label: "Platform administrator",
    hint: "Full access to all organizations and the cluster.",
  },
];

export function titleOfRole(role: string): string {
  return [...MEMBER_ROLES, ...PLATFORM_ROLES].find(({ value }) => value === role)?.label ?? role;
}
