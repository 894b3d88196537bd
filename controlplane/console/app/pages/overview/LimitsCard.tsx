import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { formatAmount, formatLimit } from "../../parts/limits/amounts";
import { fullestFirst, shareOf } from "../../parts/limits/shares";
import { titleOfLimit } from "../../parts/limits/titles";
import { UsageMeter } from "../../parts/limits/UsageMeter";
import { Badge } from "../../ui/Badge";
import { Skeleton } from "../../ui/Loaded";
import { SummaryCard } from "./SummaryCard";

const SHOWN = 3;

export function LimitsCard({ quotas }: { quotas: readonly Quota[] | undefined }): ReactNode {
  const nearest = quotas && fullestFirst(quotas.filter((quota) => shareOf(quota) !== undefined)).slice(0, SHOWN);
  return (
    <SummaryCard title="Usage and limits" more={{ title: "All limits", to: "/tenants/$tenant/limits" }}>
      {nearest ? (
        <ul className="flex min-h-36 flex-col gap-3">
          {nearest.map((quota) => (
            <NearLimit key={quota.name} quota={quota} />
          ))}
        </ul>
      ) : (
        <Skeleton className="h-36" />
      )}
    </SummaryCard>
  );
}

function NearLimit({ quota }: { quota: Quota }): ReactNode {
  const { slug } = useTenant();
  const { name, usage, limit, unit, observe } = quota;
  return (
    <li className="flex flex-col gap-1">
      <div className="flex h-5 items-center gap-2">
        <Link
          to="/tenants/$tenant/limits"
          params={{ tenant: slug }}
          search={{ limit: name }}
          className="truncate hover:underline"
        >
          {titleOfLimit(name)}
        </Link>
        {observe && !quota.capped && <Badge>Not enforced</Badge>}
        <span className="ml-auto shrink-0 text-muted">
          <span className="text-ink">{formatAmount(usage ?? 0, unit)}</span> of {formatLimit(limit, unit)}
        </span>
      </div>
      <UsageMeter quota={quota} />
    </li>
  );
}
