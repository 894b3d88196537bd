import type { ReactNode } from "react";
import type { HealthProblemKind } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { sentence } from "../../format/text";
import { HEALTH_READ } from "../../parts/tenants/health";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";

const INTEGRATIONS = { label: "View integrations", to: "/tenants/$tenant/integrations" } as const;
const LIMITS = { label: "View limits", to: "/tenants/$tenant/limits" } as const;
const SETTINGS = { label: "Open settings", to: "/tenants/$tenant/settings" } as const;
const DROPS = { label: "View details", to: "/tenants/$tenant/drops" } as const;

type Remedy = typeof INTEGRATIONS | typeof LIMITS | typeof SETTINGS | typeof DROPS;

/** Where each kind leads, if anywhere. The page has notices with more details for the other kinds. */
const REMEDIES: Partial<Record<HealthProblemKind, Remedy | null>> = {
  no_quorum: null,
  dropping: DROPS,
  template_error: SETTINGS,
  limit_exceeded: LIMITS,
  messages_refused: DROPS,
  dead_letters: INTEGRATIONS,
  integration_behind: INTEGRATIONS,
  integration_paused: INTEGRATIONS,
  integration_unconfirmed: INTEGRATIONS,
};

/**
 * Tells what else keeps the tenant from being healthy in its organization's list. Drops count there for an hour, which is longer
 * than the page shows their own notices.
 */
export function HealthNotices({ includesDrops }: { includesDrops: boolean }): ReactNode {
  const { id, slug: tenant } = useTenant();
  const read = useRead(["getTenantHealth", id], (api, signal) => api.getTenantHealth(id, { signal }), HEALTH_READ);
  const problems = read.isError ? [] : (read.data?.data.problems ?? []);
  return problems.map(({ kind, detail }) => {
    const remedy = REMEDIES[kind];
    if (remedy === undefined || (remedy === DROPS && !includesDrops)) return null;
    const action = remedy && (
      <ButtonLink isSmall link={{ to: remedy.to, params: { tenant } }}>
        {remedy.label}
      </ButtonLink>
    );
    return (
      <Notice key={kind} tone={kind === "no_quorum" ? "bad" : "warn"} action={action}>
        <Prose text={sentence(detail)} />
      </Notice>
    );
  });
}
