import { ShieldCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Page } from "../../ui/Page";
import { CauseSection } from "./refusals/CauseSection";
import { groupByCause } from "./refusals/groups";
import { RefusalPanel } from "./refusals/RefusalPanel";

/** The API keeps no more, so one page has them all. */
const ATTEMPTS_MAX = 200;
const REFRESH_MS = 5_000;

const MISSING_DEVICE = "A device that fails in TLS, or that names no tenant, is not listed here.";

export function RefusalsPage(): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["listConnectAttempts", id, "all"],
    (api, signal) => api.listConnectAttempts(id, { limit: ATTEMPTS_MAX, signal }).page(),
    { refreshMs: REFRESH_MS },
  );
  return (
    <Page
      title="Refused connections"
      description="These devices could not connect in the last 24 hours. You see the exact cause, and the device is told less."
      isLive
    >
      <Loaded read={read} skeleton={<Skeleton className="h-56" />}>
        {({ data }) => <Causes attempts={data} />}
      </Loaded>
    </Page>
  );
}

function Causes({ attempts }: { attempts: readonly ConnectAttempt[] }): ReactNode {
  const groups = groupByCause(attempts);
  return (
    <div className="flex flex-col gap-10">
      {groups.map((group) => (
        <CauseSection key={group.cause} group={group} />
      ))}
      {groups.length === 0 ? (
        <Card>
          <Empty icon={ShieldCheck} title="No connection was refused">
            {MISSING_DEVICE}
          </Empty>
        </Card>
      ) : (
        <p className="text-muted text-xs">
          {attempts.length >= ATTEMPTS_MAX && "Only the newest refusals are kept, so there were probably more. "}
          {MISSING_DEVICE}
        </p>
      )}
      <RefusalPanel groups={groups} />
    </div>
  );
}
