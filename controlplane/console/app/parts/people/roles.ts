import type { MemberRole, PlatformRole } from "tessera-sdk";
import type { Choice } from "../../ui/fields";

export const MEMBER_ROLES: readonly Choice<MemberRole>[] = [
  { value: "viewer", label: "Viewer", hint: "Sees tenants, clients and usage, but no messages. Changes nothing." },
  {
    value: "developer",
    label: "Developer",
    hint: "Also changes everything within tenants, reads and sends messages, and reads the audit log.",
  },
  {
    value: "admin",
    label: "Administrator",
    hint: "Also creates and deletes tenants, manages members and the organization's API keys, and sees invoices.",
  },
  {
    value: "owner",
    label: "Owner",
    hint: "Also changes plans, sets spend limits, appoints owners, and changes or deletes the organization.",
  },
];

export const PLATFORM_ROLES: readonly Choice<PlatformRole>[] = [
  {
    value: "platform-viewer",
    label: "Platform viewer",
    hint: "Sees all customers and the cluster, but no messages. Changes nothing.",
  },
  {
    value: "platform-admin",
    label: "Platform administrator",
    hint: "May do everything, in every organization and with the cluster.",
  },
];

export function titleOfRole(role: string): string {
  return [...MEMBER_ROLES, ...PLATFORM_ROLES].find(({ value }) => value === role)?.label ?? role;
}
