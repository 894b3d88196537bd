import { Rocket } from "lucide-react";
import type { ReactNode } from "react";
import { useHasScope, useTenant } from "../../api/context";
import { useFilter } from "../../api/search";
import { BrokerNotice } from "../../parts/broker/BrokerNotice";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Failed, isUnusable, Outdated } from "../../ui/Loaded";
import { Card, Page } from "../../ui/Page";
import { Segments } from "../../ui/Segments";
import { Attention } from "./Attention";
import { CostCard } from "./CostCard";
import { EndpointsCard } from "./EndpointsCard";
import { figuresOf } from "./figures";
import { LimitsCard } from "./LimitsCard";
import { LoadCharts } from "./LoadCharts";
import { LoadStats } from "./LoadStats";
import { RefusalsCard } from "./RefusalsCard";
import { useLiveQuotas, useUsageHistory } from "./reads";
import { hasUsage, isMeasured } from "./timeline";

const HOUR = { value: "1h", label: "1 hour", ms: 3_600_000 };
const PERIODS = [
  { value: "15m", label: "15 min", ms: 900_000 },
  HOUR,
  { value: "24h", label: "24 hours", ms: 86_400_000 },
];

export function OverviewPage(): ReactNode {
  const tenant = useTenant();
  const live = useLiveQuotas();
  const history = useUsageHistory();
  const [periodName, setPeriodName] = useFilter("period");
  const period = PERIODS.find(({ value }) => value === periodName) ?? HOUR;
  const seesCost = useHasScope("billing:read");

  const figures = figuresOf(live, history, Date.parse(tenant.created_at), period.ms);
  const isCurrent = !live.isError && live.data?.broker !== "down" && live.data?.broker !== "degraded";
  // What the cache has from an earlier visit may be minutes old.
  const quotas = isCurrent && (live.isFetchedAfterMount || !live.isFetching) ? live.data?.quotas : undefined;
  const isUnused = live.data && history.data && !isMeasured(live.data.quotas) && !history.data.some(hasUsage);

  return (
    <Page
      title="Overview"
      isLive
      actions={!isUnused && <Segments label="Period" choices={PERIODS} value={period.value} onChange={setPeriodName} />}
    >
      <Outdated read={live} />
      <div className="flex flex-col gap-4">
        <BrokerNotice status={live.data?.broker} />
        <EndpointsCard />
        <Attention now={live.data?.at ?? Date.now()} quotas={quotas} />
        {isUnusable(live) ? (
          <Card>
            <Failed error={live.error} onRetry={live.refetch} />
          </Card>
        ) : isUnused ? (
          <NoDeviceYet />
        ) : (
          <>
            <LoadStats figures={figures} live={live.data} history={history.data} />
            <LoadCharts figures={figures} lacksHistory={isUnusable(history)} />
          </>
        )}
        <div className="grid gap-4 md:grid-cols-2 md:*:odd:last:col-span-2">
          {isCurrent && <LimitsCard quotas={quotas} />}
          <RefusalsCard />
          {seesCost && <CostCard />}
        </div>
      </div>
    </Page>
  );
}

function NoDeviceYet(): ReactNode {
  const { slug } = useTenant();
  const start = (
    <ButtonLink
      variant="primary"
      needs="credentials:write"
      link={{ to: "/tenants/$tenant/start", params: { tenant: slug } }}
    >
      Get started
    </ButtonLink>
  );
  return (
    <Card>
      <Empty icon={Rocket} title="No devices connected yet" action={start}>
        Connect a device with sample code, or simulate one in your browser. Live traffic will appear here.
      </Empty>
    </Card>
  );
}
