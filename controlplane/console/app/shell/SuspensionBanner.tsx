import type { ReactNode } from "react";
import { useTenant } from "../api/context";
import { ButtonLink } from "../ui/Button";
import { Notice } from "../ui/Notice";
import { OrganizationSuspensionBanner } from "./OrganizationSuspensionBanner";

/** Says on each page of a suspended tenant why it is suspended, and where that can be ended. */
export function SuspensionBanner(): ReactNode {
  const { status, suspended_for: cause, slug, organization } = useTenant();
  if (status !== "suspended") return null;
  if (cause === "organization_suspended" && organization) return <OrganizationSuspensionBanner id={organization} />;
  if (cause === "owner") return <OwnerSuspensionBanner tenant={slug} />;
  const isForCredit = cause === "credit_limit";
  const isOfOrganization = isForCredit || cause === "organization_spend_limit";
  const isForSpend = isOfOrganization || cause === "spend_limit";
  const limit = isForCredit ? "credit limit" : "spend limit";
  const advice = isForCredit ? "Contact support for a higher limit." : "Raise the limit to resume it.";
  const action = isForSpend && (
    <ButtonLink
      isSmall
      needs="billing:read"
      link={
        isOfOrganization && organization
          ? { to: "/organizations/$organization/billing", params: { organization } }
          : { to: "/tenants/$tenant/billing", params: { tenant: slug } }
      }
    >
      View {limit}
    </ButtonLink>
  );
  return (
    <div className="mx-auto w-full max-w-6xl px-4 pt-6 sm:px-8">
      <Notice tone="warn" title="This tenant is suspended" action={action}>
        {isForSpend
          ? `${isOfOrganization ? "Its organization" : "It"} has reached its ${limit}. ${advice}`
          : "Contact support to restore service."}{" "}
        Devices cannot connect. Your data is kept.
      </Notice>
    </div>
  );
}

function OwnerSuspensionBanner({ tenant }: { tenant: string }): ReactNode {
  const action = (
    <ButtonLink isSmall needs="tenants:control" link={{ to: "/tenants/$tenant/settings", params: { tenant } }}>
      Open settings
    </ButtonLink>
  );
  return (
    <div className="mx-auto w-full max-w-6xl px-4 pt-6 sm:px-8">
      <Notice tone="warn" title="This tenant is suspended" action={action}>
        Its organization has suspended it. Devices cannot connect, and integrations do not run. Data is kept.
      </Notice>
    </div>
  );
}
