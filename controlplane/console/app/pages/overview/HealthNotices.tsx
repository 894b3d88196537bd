import type { ReactNode } from "react";
import type { HealthProblemKind } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { HEALTH_READ } from "../../parts/tenants/health";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";

const INTEGRATION_KINDS: readonly HealthProblemKind[] = [
  "dead_letters",
  "integration_paused",
  "integration_unconfirmed",
];
/** The page has notices with more details for the other kinds. */
const KINDS: readonly HealthProblemKind[] = ["template_error", "limit_exceeded", ...INTEGRATION_KINDS];

/** Tells what else keeps the tenant from being healthy in its organization's list. */
export function HealthNotices(): ReactNode {
  const { id, slug: tenant } = useTenant();
  const read = useRead(["getTenantHealth", id], (api, signal) => api.getTenantHealth(id, { signal }), HEALTH_READ);
  const problems = read.isError ? [] : (read.data?.data.problems ?? []);
  const integrations = (
    <ButtonLink isSmall link={{ to: "/tenants/$tenant/integrations", params: { tenant } }}>
      View integrations
    </ButtonLink>
  );
  return problems
    .filter(({ kind }) => KINDS.includes(kind))
    .map(({ kind, detail }) => (
      <Notice key={kind} tone="warn" action={INTEGRATION_KINDS.includes(kind) && integrations}>
        <Prose text={detail} />
      </Notice>
    ));
}
