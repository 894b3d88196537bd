import type { ReactNode } from "react";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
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

/** The organization's own suspension. The operator has its own, and sees this one only while it lasts. */
export function OwnerSuspensionRow({ tenant: { id, suspended_by_owner }, etag }: TenantProps): ReactNode {
  const options = { ...APPLIED, ifMatch: etag };
  const isOperator = useHasScope("tenants:manage");
  if (isOperator && !suspended_by_owner) return null;
  const control = suspended_by_owner ? (
    <WriteButton
      needs="tenants:control"
      send={(api) => api.deleteOwnerSuspension(id, options)}
      done="The organization's suspension is lifted."
      onDone={rememberTenant}
    >
      Lift suspension
    </WriteButton>
  ) : (
    <ConfirmButton
      label="Suspend"
      title="Suspend this tenant?"
      needs="tenants:control"
      send={(api) => api.putOwnerSuspension(id, options)}
      done="Tenant suspended."
      onDone={rememberTenant}
    >
      <p>All devices will be disconnected and cannot reconnect until you lift the suspension. Integrations stop too.</p>
      <p>Data is kept, and the plan's base price is still charged.</p>
    </ConfirmButton>
  );
  return (
    <SettingRow title={isOperator ? "Suspension by its organization" : "Suspension"} control={control}>
      {suspended_by_owner
        ? "Suspended by its organization. Devices cannot connect."
        : "Disconnect and block all devices, such as those of a customer who has not paid. Data is kept."}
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
