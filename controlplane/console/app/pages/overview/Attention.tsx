import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { DropNotices } from "../../parts/drops/DropNotices";
import { useDrops } from "../../parts/drops/reads";
import { StalledIntegrations } from "../../parts/integrations/StalledIntegrations";
import { formatShare, fullestFirst, shareOf } from "../../parts/limits/shares";
import { titleOfLimit } from "../../parts/limits/titles";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { Time } from "../../ui/Time";
import { HealthNotices, useProblems } from "./HealthNotices";
import { useRefusals } from "./reads";

/** What has not happened again for so long no longer needs attention. */
const RECENT_MS = 15 * 60_000;
const NEAR_SHARE = 0.8;

/** What goes wrong for the tenant's devices. It shows nothing while all is well. */
export function Attention({ quotas = [], now }: { quotas: readonly Quota[] | undefined; now: number }): ReactNode {
  const params = { tenant: useTenant().slug };
  const isRecent = (at: string): boolean => now - Date.parse(at) < RECENT_MS;
  const drops = useDrops("reason").data?.drops.filter(({ last_at }) => isRecent(last_at));
  const refusal = useRefusals().data?.data.find(({ last_at }) => isRecent(last_at));
  const near = fullestFirst(quotas).filter(
    (quota) => (quota.capped || !quota.observe) && (shareOf(quota) ?? 0) >= NEAR_SHARE,
  );
  const problems = useProblems();
  const waiting = problems.filter(({ kind }) => kind === "publishers_waiting");
  const others = problems.filter((problem) => !waiting.includes(problem));
  return (
    <section aria-label="Needs attention" className="flex flex-col gap-2 empty:hidden">
      <HealthNotices problems={waiting} />
      <DropNotices drops={drops} />
      <StalledIntegrations />
      <HealthNotices problems={others} includesDrops={drops?.length === 0} />
      {refusal && (
        <Notice
          tone="warn"
          title="Connections were refused"
          action={
            <ButtonLink isSmall link={{ to: "/tenants/$tenant/refusals", params }}>
              View details
            </ButtonLink>
          }
        >
          Most recent: <Time at={refusal.last_at} />.
        </Notice>
      )}
      {near.length > 0 && (
        <Notice
          tone="warn"
          title="Usage is at or near a limit"
          action={
            <ButtonLink isSmall link={{ to: "/tenants/$tenant/limits", params }}>
              View limits
            </ButtonLink>
          }
        >
          {near.map((quota) => `${titleOfLimit(quota.name)}: ${formatShare(shareOf(quota) ?? 0)}`).join(", ")}
        </Notice>
      )}
    </section>
  );
}
