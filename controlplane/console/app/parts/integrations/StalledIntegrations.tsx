import type { ReactNode } from "react";
import type { Integration } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { integrationLink } from "./link";
import { readIntegrations } from "./read";
import { useBacklogOutlook } from "./useBacklogOutlook";

const REFRESH_MS = 10_000;

/** One that somebody has paused on purpose needs no attention. */
function isStalled({ state, paused_reason }: Integration): boolean {
  return state === "failing" || state === "no_worker" || paused_reason !== undefined;
}

/** Tells of integrations that do not deliver. It shows nothing while all is well. */
export function StalledIntegrations(): ReactNode {
  const { id, slug: tenant } = useTenant();
  const read = useRead(["listIntegrations", id, "all"], (api, signal) => readIntegrations(api, id, signal), {
    refreshMs: REFRESH_MS,
    isKept: false,
  });
  const outlook = useBacklogOutlook();
  const [first, ...others] = read.data?.filter(isStalled) ?? [];
  if (!first || read.isError) return null;
  const isOne = others.length === 0;
  return (
    <Notice
      tone="warn"
      title={`${isOne ? `Integration ${first.name} is` : `${others.length + 1} integrations are`} not delivering`}
      action={
        <ButtonLink
          isSmall
          link={
            isOne ? integrationLink(tenant, first.name) : { to: "/tenants/$tenant/integrations", params: { tenant } }
          }
        >
          {isOne ? "View integration" : "View integrations"}
        </ButtonLink>
      }
    >
      {outlook}
    </Notice>
  );
}
