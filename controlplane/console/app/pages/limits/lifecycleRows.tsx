import { type LinkProps, useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { WriteButton } from "../../ui/WriteButton";
import { SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

/** Only for the platform's administrators. Resuming does not end the stop of a spend limit, so it is not offered then. */
export function SuspensionRow({ tenant: { id, suspended_for }, etag }: TenantProps): ReactNode {
  const options = { ...APPLIED, ifMatch: etag };
  if (!useHasScope("tenants:manage")) return null;
  const control =
    suspended_for === "operator" ? (
      <WriteButton send={(api) => api.resumeTenant(id, options)} done="Suspension lifted." onDone={rememberTenant}>
        Resume
      </WriteButton>
    ) : (
      <ConfirmButton
        label="Suspend"
        title="Suspend this tenant?"
        send={(api) => api.suspendTenant(id, options)}
        done="Tenant suspended."
        onDone={rememberTenant}
      >
        All devices will be disconnected and cannot reconnect until you resume the tenant.
      </ConfirmButton>
    );
  return (
    <SettingRow title="Suspension" control={control}>
      Disconnect and block all devices. Data is kept.
    </SettingRow>
  );
}

export function ProtectionRow({ tenant: { id, deletion_protection: isProtected }, etag }: TenantProps): ReactNode {
  const toggle = (
    <WriteButton
      needs="tenants:delete"
      send={(api) => api.patchTenant(id, { deletion_protection: !isProtected }, { ifMatch: etag })}
      done={isProtected ? "Deletion protection disabled." : "Deletion protection enabled."}
      onDone={rememberTenant}
    >
      {isProtected ? "Disable protection" : "Enable protection"}
    </WriteButton>
  );
  return (
    <SettingRow title="Deletion protection" control={toggle}>
      {isProtected ? "Enabled. This tenant cannot be deleted." : "Disabled. Enable it to prevent accidental deletion."}
    </SettingRow>
  );
}

export function DeletionRow({ tenant }: Pick<TenantProps, "tenant">): ReactNode {
  const { id, slug, organization, deletion_protection: isProtected } = tenant;
  const navigate = useNavigate();
  const next: LinkProps =
    useHasScope("organizations:read") && organization
      ? { to: "/organizations/$organization", params: { organization } }
      : { to: "/" };
  const control = isProtected ? (
    <Button variant="danger" disabled>
      Delete tenant
    </Button>
  ) : (
    <ConfirmButton
      label="Delete tenant"
      title="Delete this tenant?"
      name={slug}
      needs="tenants:delete"
      send={(api) => api.deleteTenant(id, APPLIED)}
      done={`Tenant ${slug} deleted.`}
      onDone={() => navigate({ ...next, replace: true })}
    >
      <p>
        All devices will be disconnected. Credentials, policies, API keys, sessions, queues and retained messages will
        be permanently deleted.
      </p>
      <p>Usage history and the audit log are kept. This month's usage is still charged.</p>
    </ConfirmButton>
  );
  return (
    <SettingRow title="Deletion" control={control}>
      Permanently delete this tenant and all its credentials and messages.{" "}
      {isProtected && "Disable deletion protection first."}
    </SettingRow>
  );
}
