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
      <WriteButton
        send={(api) => api.resumeTenant(id, options)}
        done="Your suspension is lifted."
        onDone={rememberTenant}
      >
        Resume
      </WriteButton>
    ) : (
      <ConfirmButton
        label="Suspend"
        title="Suspend this tenant?"
        send={(api) => api.suspendTenant(id, options)}
        done="The tenant is suspended."
        onDone={rememberTenant}
      >
        All its devices are disconnected now, and are refused until you resume it.
      </ConfirmButton>
    );
  return (
    <SettingRow title="Suspension" control={control}>
      The devices of a suspended tenant are disconnected and refused. Its data is kept.
    </SettingRow>
  );
}

export function ProtectionRow({ tenant: { id, deletion_protection: isProtected }, etag }: TenantProps): ReactNode {
  const toggle = (
    <WriteButton
      needs="tenants:delete"
      send={(api) => api.patchTenant(id, { deletion_protection: !isProtected }, { ifMatch: etag })}
      done={isProtected ? "The tenant can be deleted again." : "The tenant is protected."}
      onDone={rememberTenant}
    >
      {isProtected ? "Lift the protection" : "Protect"}
    </WriteButton>
  );
  return (
    <SettingRow title="Deletion protection" control={toggle}>
      {isProtected
        ? "It is on. No person and no script can delete this tenant until it is lifted."
        : "It is off. Protect the tenant, and no person and no script can delete it by mistake."}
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
      Delete the tenant
    </Button>
  ) : (
    <ConfirmButton
      label="Delete the tenant"
      title="Delete this tenant?"
      name={slug}
      needs="tenants:delete"
      send={(api) => api.deleteTenant(id, APPLIED)}
      done={`The tenant ${slug} is deleted.`}
      onDone={() => navigate({ ...next, replace: true })}
    >
      <p>
        Its devices are disconnected at once. Its credentials, policies, API keys, sessions, queues and retained
        messages are lost for good.
      </p>
      <p>Its usage and its audit log are kept, and this month's usage is still charged.</p>
    </ConfirmButton>
  );
  return (
    <SettingRow title="Deletion" control={control}>
      Deleting removes the tenant with all its credentials and messages. {isProtected && "Lift the protection first."}
    </SettingRow>
  );
}
